package assent;

import java.math.BigDecimal;
import java.util.List;

/**
 * One row. A value is null, a Boolean, Long, Double, BigDecimal, byte[], UUID, LocalDate,
 * LocalDateTime or OffsetDateTime, or else a String in the database's text format.
 */
public record Row(List<String> columns, List<Object> values) {
  /** The value of the first column with this name. */
  public Object get(String column) {
    int index = columns.indexOf(column);
    if (index < 0) {
      throw new InvalidRequestException("no column '" + column + "'; the columns are " + columns);
    }
    return values.get(index);
  }

  /** Fails unless the value is an integer that fits. */
  public long getLong(String column) {
    Object value = get(column);
    if (value instanceof BigDecimal decimal) {
      return decimal.longValueExact();
    }
    if (value instanceof Long number) {
      return number;
    }
    throw new InvalidRequestException("column '" + column + "' is "
        + (value == null ? "NULL" : "a " + value.getClass().getSimpleName()) + ": use get()");
  }
}
