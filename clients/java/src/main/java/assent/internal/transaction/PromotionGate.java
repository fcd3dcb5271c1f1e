package assent.internal.transaction;

import assent.UnavailableException;
import assent.internal.transport.CallFailure;
import assent.v1.Common.Reason;
import java.time.Duration;
import java.util.concurrent.Semaphore;

/**
 * Limits the wait of promotions for a leader. A waiting transaction holds a connection and locks,
 * so during an outage only one waits at a time, and the others fail at once.
 */
final class PromotionGate {
  /** A call to the coordinators that is retried for the given time. */
  interface Call<R> {
    R send(Duration retryFor) throws CallFailure;
  }

  private final Duration timeout;
  private final Semaphore probe = new Semaphore(1);
  private volatile String outage; // The last failure, or null while a leader answers.

  PromotionGate(Duration timeout) {
    this.timeout = timeout;
  }

  <R> R pass(Call<R> call) throws CallFailure {
    String known = outage;
    if (known != null && !probe.tryAcquire()) {
      throw new UnavailableException("the transaction needs a coordinator, and the last attempt to "
          + "reach one failed: " + known, "", true);
    }
    try {
      R reply = call.send(timeout);
      outage = null;
      return reply;
    } catch (CallFailure failure) {
      if (!Thread.currentThread().isInterrupted()) {
        boolean byLeader =
            failure.answered() && failure.detail().getReason() != Reason.REASON_NOT_LEADER;
        outage = byLeader ? null : failure.getMessage();
      }
      throw failure;
    } finally {
      if (known != null) {
        probe.release();
      }
    }
  }
}
