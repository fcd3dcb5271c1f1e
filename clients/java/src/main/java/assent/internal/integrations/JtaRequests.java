package assent.internal.integrations;

import assent.InvalidRequestException;
import assent.internal.transaction.JoinUnit;
import assent.internal.transaction.Unit;
import assent.internal.values.Safeguards;

/**
 * Keeps JTA out of the requests that the servlet filter has joined. A framework that finds a JTA
 * transaction neither begins nor ends its own, and JTA does not notify the manager. So no savepoint
 * can replace it, and a persistence context is flushed at the end of the request.
 */
public final class JtaRequests {
  private JtaRequests() {}

  /** Before JTA reveals the thread's unit, which may be null. A refusal aborts the transaction. */
  public static Unit check(Unit unit, Safeguards safeguards) {
    if (unit instanceof JoinUnit join && join.isRequest() && !join.state().hasEnded()
        && safeguards.apply("Under JTA, a request in a caller's transaction is one transaction, so "
            + "its methods lose readOnly and isolation, and every change to an entity is saved. "
            + "Only the Spring Boot starter keeps them apart")) {
      InvalidRequestException refusal = new InvalidRequestException("a request in a caller's "
          + "transaction can't use JTA, because its methods would lose their own transactions, "
          + "with readOnly and isolation: use the Spring Boot starter, or replace the filter by "
          + "AssentClient.join around work that is meant to be one transaction");
      join.state().fail(refusal);
      throw refusal;
    }
    return unit;
  }
}
