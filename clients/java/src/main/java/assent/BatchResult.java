package assent;

import java.util.List;

/**
 * A committed batch.
 *
 * @param rows the result of each statement, in the order of the request
 */
public record BatchResult(Result result, List<Rows> rows) {}
