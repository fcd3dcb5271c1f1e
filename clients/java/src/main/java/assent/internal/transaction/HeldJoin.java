package assent.internal.transaction;

import assent.OutcomeUnknownException;
import assent.Result;
import assent.internal.branch.OwnBranch;
import assent.internal.transport.Background;
import assent.internal.transport.CallFailure;
import assent.internal.transport.Deadlines;
import assent.v1.TransactionServiceOuterClass.AwaitJoinReply;
import io.grpc.Deadline;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The prepared branches of a finished join, whose sessions wait for the decision
 * (docs/internals/held-joins.md). Whichever thread ends that wait finishes or releases them.
 */
final class HeldJoin {
  private static final Duration HELD_MIN = Duration.ofMillis(50);
  /** If the release is lost, the agents wait for the grace period. */
  private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(1);

  /** Completes when the sessions are released: with null if the outcome was not known. */
  final CompletableFuture<Result> ended = new CompletableFuture<>();
  private final Shared shared;
  private final UnitState join;
  private final String joinId;
  private final List<OwnBranch> branches;
  private final Runnable unreserve;
  private final Deadline yieldsAt = Deadlines.after(HELD_MIN);
  private final Deadline expires;
  private final Decision decision;

  /** {@code unreserve} runs once, after the sessions are released. */
  HeldJoin(Shared shared, UnitState join, String joinId, List<OwnBranch> branches,
      Duration timeout, Runnable unreserve) {
    this.joinId = joinId;
    this.shared = shared;
    this.join = join;
    this.branches = branches;
    this.unreserve = unreserve;
    expires = Deadlines.after(timeout);
    decision = new Decision(shared, join, expires);
    decision.reply.whenComplete((reply, failure) -> end(reply));
  }

  void awaitDecision() {
    decision.ask();
  }

  /** Whether it must be released now. */
  boolean isDue() {
    return !decision.reply.isDone() && (expires.isExpired() || yieldsAt.isExpired()
        && branches.stream().anyMatch(branch -> branch.lease().source().isExhausted()));
  }

  /** Leaves the branches to their agents, unless the decision has arrived. */
  void release() {
    decision.reply.complete(AwaitJoinReply.getDefaultInstance());
  }

  /** The reply is null after a failure. */
  private void end(AwaitJoinReply reply) {
    try {
      Result decided = reply == null ? null : Replies.of(join.gtrid, reply);
      if (decided != null && decided.committed()) {
        branches.forEach(branch -> Replies.passEvidence(reply.getPendingList(), branch));
        giveBack(OwnBranch::commit);
        ended.complete(logViolation(confirm(decided)));
      } else if (decided != null && decided.aborted()) {
        giveBack(OwnBranch::rollBack);
        ended.complete(logViolation(decided));
      } else {
        giveBack(branch -> { });
        reportRelease();
        ended.complete(null);
      }
    } catch (RuntimeException | Error e) {
      Background.LOG.log(Level.ERROR, join + ": the end of a join is not confirmed: "
          + e.getMessage(), e instanceof OutcomeUnknownException ? null : e);
      ended.completeExceptionally(e);
    }
  }

  private void giveBack(Consumer<OwnBranch> finish) {
    try {
      shared.background.together(branches, branch -> {
        try {
          finish.accept(branch);
        } finally {
          branch.release();
        }
      });
    } finally {
      unreserve.run();
    }
    for (String gid : gids(OwnBranch.Finish.LEFT_TO_AGENT)) {
      Background.LOG.log(Level.WARNING,
          join + ": the session of branch " + gid + " could not finish it, so an agent will");
    }
  }

  /** A commit that has failed may have taken effect, so its branch is not named as released. */
  private Result confirm(Result decided) {
    shared.reports.report(join.gtrid, gids(OwnBranch.Finish.COMMITTED));
    return Confirmation.verdict(shared, decided, gids(OwnBranch.Finish.BRANCH_MISSING));
  }

  private Set<String> gids(OwnBranch.Finish finish) {
    return branches.stream().filter(branch -> branch.finish() == finish).map(OwnBranch::gid)
        .collect(Collectors.toSet());
  }

  private Result logViolation(Result result) {
    if (result.heuristic()) {
      Background.LOG.log(Level.ERROR, Confirmation.heuristic(shared, result).getMessage());
    }
    return result;
  }

  private void reportRelease() {
    try {
      decision.reportReleased(joinId, branches.stream().map(OwnBranch::gid).toList(),
          RELEASE_TIMEOUT);
    } catch (CallFailure failure) {
      Background.LOG.log(Level.INFO,
          join + ": the release of its branches was not confirmed: " + failure.getMessage());
    }
  }
}
