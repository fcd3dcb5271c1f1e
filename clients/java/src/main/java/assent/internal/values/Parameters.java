package assent.internal.values;

import assent.InvalidRequestException;
import assent.Sql;
import assent.v1.BranchServiceOuterClass;
import assent.v1.Common.Value;
import com.google.protobuf.ByteString;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.UUID;

/** Encodes a statement for an agent. Parameters are sent separately from the SQL. */
public final class Parameters {
  private static final int DIGITS_MAX = 150_000; // PostgreSQL's numeric has 147,455.

  private Parameters() {}

  public static BranchServiceOuterClass.Statement encode(Sql sql, boolean postgresql,
      boolean keepOnError) {
    String text = Checks.unicode("the statement", sql.text());
    BranchServiceOuterClass.Statement.Builder statement = BranchServiceOuterClass.Statement
        .newBuilder().setKeepOnError(keepOnError)
        .setSql(postgresql && !sql.parameters().isEmpty() ? numbered(text) : text);
    for (Object value : sql.parameters()) {
      statement.addParameters(
          value("parameter " + (statement.getParametersCount() + 1), value, postgresql));
    }
    return statement.build();
  }

  /** Replaces JDBC's placeholders by PostgreSQL's. */
  private static String numbered(String sql) {
    StringBuilder result = new StringBuilder();
    int copied = 0;
    int count = 0;
    for (Lexer lexer = new Lexer(sql, Dialect.POSTGRESQL); lexer.next();) {
      if (sql.charAt(lexer.start()) == '?') {
        String token = lexer.token();
        // The spaces keep "LIMIT?" and "?AND" from becoming one word.
        result.append(sql, copied, lexer.start())
            .append(token.equals("?") ? " $" + ++count + " " : "?");
        copied = lexer.start() + token.length();
      }
    }
    return result.append(sql, copied, sql.length()).toString();
  }

  private static Value.Builder value(String name, Object value, boolean postgresql) {
    Value.Builder wire = Value.newBuilder();
    return switch (value) {
      case null -> wire;
      case Boolean flag -> wire.setBoolean(flag);
      case Long _, Integer _, Short _, Byte _ -> wire.setInteger(((Number) value).longValue());
      case Double _, Float _ -> wire.setReal(((Number) value).doubleValue());
      case BigInteger integer -> value(name, new BigDecimal(integer), postgresql);
      case BigDecimal decimal -> {
        if (decimal.precision() + Math.abs((long) decimal.scale()) > DIGITS_MAX) {
          throw new InvalidRequestException(name + " has over " + DIGITS_MAX + " digits: round it");
        }
        yield wire.setText(decimal.toPlainString()).setDecimal(true);
      }
      case byte[] bytes -> wire.setBlob(ByteString.copyFrom(bytes));
      default -> wire.setText(Checks.unicode(name, text(name, value, postgresql)));
    };
  }

  private static String text(String name, Object value, boolean postgresql) {
    return switch (value) {
      case CharSequence _, Character _, UUID _, LocalDate _ -> value.toString();
      case LocalTime time -> DateTimeFormatter.ISO_LOCAL_TIME.format(time);
      case LocalDateTime time ->
          DateTimeFormatter.ISO_LOCAL_DATE_TIME.format(time).replace('T', ' ');
      case OffsetDateTime _, Instant _ when !postgresql -> throw new InvalidRequestException(
          name + " is " + value + ", but MariaDB and MySQL store no time zone: "
          + "pass a LocalDateTime in the column's time zone");
      case OffsetDateTime time -> DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(time);
      case Instant time -> time.toString();
      default -> throw new InvalidRequestException(
          name + " is a " + value.getClass().getName() + ", for which "
          + "no database type is known: pass a String, a number, byte[] or a java.time value");
    };
  }
}
