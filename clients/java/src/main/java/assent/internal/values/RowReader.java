package assent.internal.values;

import assent.Row;
import assent.Rows;
import assent.v1.BranchServiceOuterClass;
import assent.v1.BranchServiceOuterClass.Column;
import assent.v1.BranchServiceOuterClass.StatementResult;
import assent.v1.Common.Value;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/** Converts the rows of one result to Java values. */
public final class RowReader {
  private static final DateTimeFormatter WITH_OFFSET = new DateTimeFormatterBuilder()
      .append(DateTimeFormatter.ISO_LOCAL_DATE_TIME).appendOffset("+HH:mm:ss", "+00").toFormatter();

  private final List<String> names;
  private final List<String> types;

  public RowReader(List<Column> columns) {
    names = columns.stream().map(Column::getName).toList();
    types = columns.stream().map(column -> column.getType().split(" ", 2)[0]).toList();
  }

  public static Rows read(StatementResult result) {
    Rows first = read(result.getColumnsList(), result.getRowsList());
    return new Rows(first.columns(), first.rows(),
        result.getRowsAffected() > 0 ? result.getRowsAffected() : first.count(),
        readSets(result.getMoreResultsList()));
  }

  public static Rows read(List<Column> columns, List<BranchServiceOuterClass.Row> rows) {
    RowReader reader = new RowReader(columns);
    return new Rows(reader.names, rows.stream().map(reader::row).toList(), rows.size(), List.of());
  }

  public static List<Rows> readSets(List<BranchServiceOuterClass.ResultSet> sets) {
    return sets.stream().map(set -> read(set.getColumnsList(), set.getRowsList())).toList();
  }

  public List<String> names() {
    return names;
  }

  public Row row(BranchServiceOuterClass.Row row) {
    return new Row(names, IntStream.range(0, row.getValuesCount())
        .mapToObj(i -> value(row.getValues(i), types.get(i))).toList());
  }

  private static Object value(Value value, String type) {
    return switch (value.getKindCase()) {
      case BOOLEAN -> value.getBoolean();
      case INTEGER -> value.getInteger();
      case REAL -> value.getReal();
      case BLOB -> value.getBlob().toByteArray();
      case TEXT -> parse(value.getText(), type);
      case KIND_NOT_SET -> null;
    };
  }

  private static Object parse(String text, String type) {
    try {
      return switch (type) {
        case "numeric", "DECIMAL", "BIGINT" -> new BigDecimal(text);
        case "uuid" -> UUID.fromString(text);
        case "date", "DATE" -> LocalDate.parse(text);
        case "timestamp", "DATETIME", "TIMESTAMP" -> LocalDateTime.parse(text.replace(' ', 'T'));
        case "timestamptz" -> OffsetDateTime.parse(text.replace(' ', 'T'), WITH_OFFSET);
        default -> text;
      };
    } catch (IllegalArgumentException | DateTimeException e) {
      return text; // Java has no such value, as for 'infinity'.
    }
  }
}
