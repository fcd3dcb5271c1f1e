package assent.internal.transport;

import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;

/**
 * Remembers whether one coordinator implements AddBranch and AwaitJoin, which were added together.
 */
final class HeldJoinSupport {
  /** A coordinator can be upgraded without a failed call. */
  private static final Duration REFUSAL_KEPT = Duration.ofSeconds(10);

  private volatile boolean confirmed;
  private volatile Deadline refusedUntil;

  private static boolean covers(Verb<?, ?> verb) {
    return verb == Verb.ADD_BRANCH || verb == Verb.AWAIT_JOIN;
  }

  boolean isConfirmed() {
    return confirmed;
  }

  /** Whether the call is known to fail with UNIMPLEMENTED. */
  boolean lacks(Verb<?, ?> verb) {
    Deadline until = refusedUntil;
    return covers(verb) && until != null && !until.isExpired();
  }

  /** The failure is null after a reply. */
  void note(Verb<?, ?> verb, CallFailure failure) {
    if (failure == null) {
      if (covers(verb)) {
        confirmed = true;
      }
    } else if (failure.code() == Status.Code.UNIMPLEMENTED) {
      confirmed = false;
      refusedUntil = covers(verb) ? Deadlines.after(REFUSAL_KEPT) : refusedUntil;
    } else if (!failure.answered()) {
      forget();
    }
  }

  /** The coordinator may have been restarted in another version. */
  void forget() {
    confirmed = false;
    refusedUntil = null;
  }
}
