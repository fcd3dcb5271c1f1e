package assent.internal.transaction;

import assent.Abort;
import assent.AbortCause;
import assent.AbortedException;
import assent.AccessDeniedException;
import assent.AlreadyCommittedException;
import assent.AssentException;
import assent.BranchCause;
import assent.InvalidRequestException;
import assent.KeyInUseException;
import assent.OutcomeUnknownException;
import assent.Result;
import assent.UnavailableException;
import assent.internal.transport.Agents;
import assent.internal.transport.CallFailure;
import assent.internal.values.Checks;
import assent.v1.Common.Reason;
import io.grpc.Status;

/** Converts failed calls to the public exceptions. */
final class Failures {
  private Failures() {}

  static AbortedException deniedWork(CallFailure failure, String gtrid, String resource) {
    return new AbortedException(gtrid, new Abort(AbortCause.BRANCH_VOTED_NO, resource,
        BranchCause.PERMISSION, "", failure.getMessage()), null);
  }

  /** Converts the failure of a call that starts something: Begin, StartJoin, a lock or a query. */
  static AssentException notStarted(CallFailure failure, String gtrid) {
    String message = failure.getMessage();
    return switch (failure.code()) {
      case PERMISSION_DENIED -> new AccessDeniedException(message, gtrid);
      case ALREADY_EXISTS ->
          new KeyInUseException(message, gtrid.isEmpty() ? failure.detail().getGtrid() : gtrid);
      case INVALID_ARGUMENT, NOT_FOUND, FAILED_PRECONDITION, UNIMPLEMENTED ->
          new InvalidRequestException(message, failure);
      default -> new UnavailableException(message, gtrid, failure.isTransient());
    };
  }

  /**
   * Converts a failure of AddBranch. The errors are those of Enlist, where the agent passed a
   * refusal on.
   */
  static AssentException notAdded(CallFailure failure, String gtrid, String resource) {
    if (failure.answered()) {
      return atAgent(failure, gtrid, resource);
    }
    return new AbortedException(resource + ": " + failure.getMessage(), gtrid,
        new Abort(AbortCause.BRANCH_VOTED_NO, resource, BranchCause.UNAVAILABLE, "",
            failure.getMessage()), failure.isTransient(), null);
  }

  /** Converts the failure of a call to an agent. The transaction will not be committed. */
  static AssentException atAgent(CallFailure failure, String gtrid, String resource) {
    if (failure.denied()) {
      return deniedWork(failure, gtrid, resource);
    }
    String message = resource + ": " + failure.getMessage();
    Status.Code code = failure.code();
    AbortCause cause = AbortCause.BRANCH_LOST;
    if (failure.ambiguous() || failure.neverSent()) {
      cause = AbortCause.AGENT_UNREACHABLE;
    } else if (code == Status.Code.INVALID_ARGUMENT || Agents.servesNot(failure)) {
      return new InvalidRequestException(message);
    } else if (failure.isTransient() || code == Status.Code.ABORTED) {
      cause = AbortCause.BRANCH_VOTED_NO;
    }
    // The database refuses its agent, or can't provide the protocol or the isolation.
    Reason reason = failure.detail().getReason();
    boolean misconfigured = code == Status.Code.UNIMPLEMENTED
        || code == Status.Code.FAILED_PRECONDITION && !failure.ambiguous()
            && (reason == Reason.REASON_DATABASE || reason == Reason.REASON_UNSPECIFIED);
    boolean down = cause == AbortCause.BRANCH_VOTED_NO && code == Status.Code.UNAVAILABLE;
    return new AbortedException(message, gtrid, new Abort(cause, resource,
        down ? BranchCause.UNAVAILABLE : BranchCause.UNSPECIFIED, "", failure.getMessage()),
        !misconfigured, null);
  }

  static AbortedException aborted(Result result, Throwable cause) {
    return new AbortedException("transaction " + result.gtrid() + " was aborted, and nothing is "
        + "kept: " + result.abort(), result.gtrid(), result.abort(), result.abort().retryable(),
        cause);
  }

  static OutcomeUnknownException unknown(String gtrid, String why) {
    return new OutcomeUnknownException("the outcome of transaction " + gtrid + " is not known ("
        + why + "). It may have committed: do not repeat the work, and call AssentClient.resolve "
        + "or `assentctl show " + gtrid + "`", gtrid);
  }

  static AlreadyCommittedException alreadyCommitted(String gtrid, String key) {
    return new AlreadyCommittedException("transaction " + gtrid + " has already committed with "
        + "the key '" + Checks.shown(key, 128) + "'", gtrid);
  }
}
