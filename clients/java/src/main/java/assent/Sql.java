package assent;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * A statement for an agent. The placeholder is {@code ?} on every database; in a statement with
 * parameters, write {@code ??} for a PostgreSQL operator's question mark.
 *
 * @param expected the number of rows that it must change or return, or -1 for any
 */
public record Sql(String text, List<Object> parameters, long expected) {
  /** A parameter may be null. */
  public static Sql of(String text, Object... parameters) {
    // Java passes a lone null as the array itself.
    Object[] values = parameters == null ? new Object[] {null} : parameters.clone();
    return new Sql(text, Collections.unmodifiableList(Arrays.asList(values)), -1);
  }

  /** Aborts the transaction unless the statement changes or returns exactly this many rows. */
  public Sql expect(long rows) {
    if (rows < 0) {
      throw new InvalidRequestException("expect is " + rows + ": pass a row count of 0 or more");
    }
    return new Sql(text, parameters, rows);
  }
}
