package assent;

import java.util.Iterator;
import java.util.List;

/**
 * The result of one statement.
 *
 * @param count the number of rows changed, or returned by a query
 * @param moreResults the later result sets of a CALL; its OUT values form the last result set
 */
public record Rows(List<String> columns, List<Row> rows, long count, List<Rows> moreResults)
    implements Iterable<Row> {

  /** The only row. Fails unless there is exactly one. */
  public Row one() {
    if (rows.size() != 1) {
      throw new InvalidRequestException("expected one row, got " + rows.size());
    }
    return rows.get(0);
  }

  @Override
  public Iterator<Row> iterator() {
    return rows.iterator();
  }
}
