package assent;

import java.util.List;

/**
 * The outcome of a transaction, with its details.
 *
 * @param gtrid empty if the transaction stayed local or did no work, and so reached no coordinator
 * @param applied with COMMITTED: every database has committed
 * @param pending with COMMITTED: the branches that their databases have not committed yet
 * @param abort with ABORTED
 * @param heuristic a database or an operator has ended a branch independently
 */
public record Result(String gtrid, Outcome outcome, boolean applied, List<Pending> pending,
    Abort abort, boolean heuristic) {

  /** A branch that its agent will commit, and the reason for the delay. */
  public record Pending(String gid, String resource, String reason) {}

  public boolean committed() {
    return outcome == Outcome.COMMITTED;
  }

  public boolean aborted() {
    return outcome == Outcome.ABORTED;
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(outcome.name());
    if (committed() && !applied) {
      text.append(", not yet applied");
      pending.forEach(one -> text.append("; " + one.resource() + ": " + one.reason()));
    }
    return text + (aborted() ? " " + abort : "") + (heuristic ? " (heuristic outcome)" : "");
  }
}
