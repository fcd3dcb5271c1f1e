package assent.internal.transaction;

import assent.Abort;
import assent.AbortCause;
import assent.BranchCause;
import assent.Outcome;
import assent.Result;
import assent.internal.branch.OwnBranch;
import assent.v1.Common;
import assent.v1.TransactionServiceOuterClass;
import assent.v1.TransactionServiceOuterClass.AwaitJoinReply;
import assent.v1.TransactionServiceOuterClass.BranchState;
import assent.v1.TransactionServiceOuterClass.CommitReply;
import assent.v1.TransactionServiceOuterClass.GetReply;
import assent.v1.TransactionServiceOuterClass.PendingBranch;
import assent.v1.TransactionServiceOuterClass.State;
import java.util.List;
import java.util.stream.Stream;

/** Decodes outcomes. A value that this version does not know becomes UNKNOWN or UNSPECIFIED. */
final class Replies {
  static final Abort NO_ABORT = new Abort(AbortCause.UNSPECIFIED, "");

  private Replies() {}

  static Outcome outcome(Common.Outcome wire) {
    return switch (wire) {
      case OUTCOME_COMMITTED -> Outcome.COMMITTED;
      case OUTCOME_ABORTED -> Outcome.ABORTED;
      case OUTCOME_EXPIRED -> Outcome.EXPIRED;
      default -> Outcome.UNKNOWN;
    };
  }

  static boolean isSettled(Common.Outcome wire) {
    return outcome(wire) != Outcome.UNKNOWN;
  }

  static BranchCause branchCause(Common.BranchCause wire) {
    return named(BranchCause.values(), "BRANCH_CAUSE_", wire);
  }

  private static <T extends Enum<T>> T named(T[] values, String prefix, Enum<?> wire) {
    return Stream.of(values).filter(value -> wire.name().equals(prefix + value.name())).findFirst()
        .orElse(values[0]);
  }

  private static Abort abort(Common.Abort wire) {
    return wire.getSerializedSize() == 0 ? NO_ABORT
        : new Abort(named(AbortCause.values(), "ABORT_CAUSE_", wire.getCause()), wire.getResource(),
            branchCause(wire.getBranchCause()), wire.getDatabaseCode(), wire.getMessage());
  }

  static Result aborted(String gtrid, Abort abort) {
    return new Result(gtrid, Outcome.ABORTED, false, List.of(), abort, false);
  }

  static Result of(String gtrid, Common.Outcome outcome, Common.Abort abort) {
    return new Result(gtrid, outcome(outcome), false, List.of(), abort(abort), false);
  }

  static Result of(String gtrid, CommitReply reply) {
    return new Result(gtrid, outcome(reply.getOutcome()), reply.getApplied(),
        reply.getPendingList().stream()
            .map(one -> new Result.Pending(one.getGid(), one.getResource(), one.getReason()))
            .toList(),
        abort(reply.getAbort()), reply.getHeuristic());
  }

  static Result of(String gtrid, AwaitJoinReply reply) {
    return new Result(gtrid, outcome(reply.getOutcome()), false, List.of(),
        abort(reply.getAbort()), reply.getHeuristic());
  }

  /** Gives the branch's session the evidence for its later votes, if the reply has it. */
  static void passEvidence(List<PendingBranch> pending, OwnBranch branch) {
    for (PendingBranch one : pending) {
      if (one.getGid().equals(branch.gid())) {
        branch.verify(one.getLaterEvidence());
      }
    }
  }

  static Result of(String gtrid, GetReply reply) {
    TransactionServiceOuterClass.Transaction wire = reply.getTransaction();
    boolean committed = outcome(wire.getOutcome()) == Outcome.COMMITTED;
    boolean heuristic = wire.getState() == State.STATE_HEURISTIC;
    List<Result.Pending> pending = wire.getBranchesList().stream()
        .filter(one -> committed && one.getState() == BranchState.BRANCH_STATE_COMMITTING)
        .map(one -> new Result.Pending(one.getGid(), one.getResource(), one.getDetail())).toList();
    return new Result(gtrid, outcome(wire.getOutcome()),
        committed && pending.isEmpty() && !heuristic, pending, abort(wire.getAbort()), heuristic);
  }
}
