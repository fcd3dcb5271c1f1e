package assent.internal.transaction;

import assent.HeuristicException;
import assent.OutcomeUnknownException;
import assent.Result;
import assent.internal.branch.OwnBranch;
import assent.internal.transport.Background;
import assent.internal.transport.CallFailure;
import assent.internal.transport.Verb;
import assent.v1.TransactionServiceOuterClass.Branch;
import assent.v1.TransactionServiceOuterClass.BranchState;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** After COMMITTED: reports the branches that this process has committed, and awaits the others. */
final class Confirmation {
  private final Shared shared;
  private final Enlistments own;
  private final Result decided;
  private final Set<String> committed = new HashSet<>();
  private final Set<String> missing = new HashSet<>();

  Confirmation(Shared shared, Enlistments own, Result decided) {
    this.shared = shared;
    this.own = own;
    this.decided = decided;
    for (OwnBranch branch : own.all()) {
      if (branch.finish() == OwnBranch.Finish.COMMITTED) {
        committed.add(branch.gid());
      } else if (branch.finish() == OwnBranch.Finish.BRANCH_MISSING) {
        missing.add(branch.gid());
      }
    }
  }

  Result await(boolean locking, boolean waitApplied, Function<Set<String>, Result> commitAgain) {
    if (locking || !missing.isEmpty()) { // Its named locks are held until the report arrives.
      shared.reports.report(decided.gtrid(), committed);
    } else {
      committed.forEach(gid -> shared.reports.add(decided.gtrid(), gid));
    }
    if (!missing.isEmpty()) {
      return withoutCommitted(verdict(shared, decided, missing));
    }
    Result known = withoutCommitted(decided);
    if (committed.isEmpty() || known.pending().isEmpty()
        || committed.size() < own.usedBranches().size() || !waitApplied) {
      return known;
    }
    try { // The coordinator did not wait for the agents while it waited for this process.
      Result later = commitAgain.apply(committed);
      return later.committed() ? withoutCommitted(later) : known;
    } catch (OutcomeUnknownException e) {
      return known;
    }
  }

  /** Waits until the agents have checked the branches that this process's commit did not find. */
  static Result verdict(Shared shared, Result decided, Set<String> missing) {
    return Verdict.await(decided, missing,
        condition -> poll(shared, decided.gtrid(), missing, condition));
  }

  private static Optional<Result> poll(Shared shared, String gtrid, Set<String> missing,
      Predicate<Result> condition) {
    try {
      return Optional.of(Replies.of(gtrid, shared.coordinators.get(Verb.GET.ending(), gtrid,
          missing, shared.timeouts.commit(), reply -> condition.test(Replies.of(gtrid, reply)))));
    } catch (CallFailure failure) {
      Background.LOG.log(System.Logger.Level.INFO, failure.getMessage());
      return Optional.empty();
    }
  }

  private Result withoutCommitted(Result result) {
    List<Result.Pending> pending =
        result.pending().stream().filter(one -> !committed.contains(one.gid())).toList();
    boolean done = pending.isEmpty() && !result.pending().isEmpty() && !result.heuristic();
    return new Result(result.gtrid(), result.outcome(), result.applied() || done, pending,
        result.abort(), result.heuristic());
  }

  /** The error for a heuristic outcome. It asks the coordinator for the state of each branch. */
  static HeuristicException heuristic(Shared shared, Result result) {
    List<Branch> branches = List.of();
    try {
      branches = shared.coordinators.get(Verb.GET.ending(), result.gtrid(),
          shared.timeouts.rollback(), reply -> !result.committed() || reply.getTransaction()
              .getBranchesList().stream()
              .noneMatch(one -> one.getState() == BranchState.BRANCH_STATE_COMMITTING))
          .getTransaction().getBranchesList();
    } catch (CallFailure failure) {
      Background.LOG.log(System.Logger.Level.DEBUG, "the branches are not known", failure);
    }
    Set<BranchState> states = branches.stream().map(Branch::getState)
        .filter(state -> state != BranchState.BRANCH_STATE_READ_ONLY).collect(Collectors.toSet());
    String detail = branches.stream()
        .map(one -> "; " + one.getResource() + ": " + one.getState().name()
            .replace("BRANCH_STATE_", "")).collect(Collectors.joining());
    return new HeuristicException("transaction " + result.gtrid() + " is " + result.outcome()
        + ", but a branch was ended outside Assent or can't be confirmed" + detail
        + ". Do not retry: see `assentctl show " + result.gtrid() + "`", result.gtrid(),
        states.equals(Set.of(BranchState.BRANCH_STATE_HEURISTIC_ROLLBACK)), null);
  }
}
