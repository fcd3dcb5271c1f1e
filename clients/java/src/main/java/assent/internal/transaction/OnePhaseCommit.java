package assent.internal.transaction;

import assent.AbortedException;
import assent.Outcome;
import assent.OutcomeUnknownException;
import assent.Result;
import assent.UnavailableException;
import assent.internal.branch.OwnBranch;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.generated.ErrorTable.Condition;
import assent.internal.generated.ErrorTable.Phase;
import assent.internal.transport.Background;
import assent.internal.transport.CallFailure;
import assent.v1.Common.Ticket;
import assent.v1.TransactionServiceOuterClass.CommitReply;
import assent.v1.TransactionServiceOuterClass.LocalCommit;
import assent.v1.TransactionServiceOuterClass.OnePhase;
import java.util.List;
import java.util.Set;

/** The application's rules of one-phase commit (docs/internals/protocols.md 5.6). */
final class OnePhaseCommit {
  private final Shared shared;
  private final Ending calls;
  private final OwnBranch writer;
  private final List<Ticket> tickets;
  private Result refused;
  private AbortedException failure;

  OnePhaseCommit(Shared shared, Ending calls, OwnBranch writer, List<Ticket> tickets) {
    this.shared = shared;
    this.calls = calls;
    this.writer = writer;
    this.tickets = tickets;
  }

  /** The error of the local COMMIT, or null. */
  AbortedException failure() {
    return failure;
  }

  /** False: use two phases. After an exception the caller must roll back. */
  boolean ask() {
    CommitReply reply;
    try {
      calls.setLocalCommit(LocalCommit.LOCAL_COMMIT_WANTED);
      reply = calls.commit(tickets, Set.of(), shared.timeouts.commit(),
          answer -> answer.getOnePhase() == OnePhase.ONE_PHASE_GRANTED
              || answer.getOnePhase() == OnePhase.ONE_PHASE_DECLINED);
    } catch (CallFailure failed) {
      throw failed.denied() ? Failures.deniedWork(failed, calls.gtrid(), "")
          : new UnavailableException(failed.getMessage(), calls.gtrid(), failed.isTransient());
    } finally {
      calls.setLocalCommit(LocalCommit.LOCAL_COMMIT_NEVER);
    }
    if (Replies.isSettled(reply.getOutcome())) { // Only this process can commit the session.
      refused = Replies.aborted(calls.gtrid(), Replies.of(calls.gtrid(), reply).abort());
    }
    return refused != null || reply.getOnePhase() == OnePhase.ONE_PHASE_GRANTED;
  }

  /** Call it once, after {@link #ask} has returned true. */
  Result commit() {
    String gtrid = calls.gtrid();
    if (refused != null) {
      return refused;
    }
    calls.setLocalCommit(LocalCommit.LOCAL_COMMIT_SENT);
    failure = writer.commitLocally();
    if (failure == null) {
      shared.reports.add(gtrid, writer.gid());
      return new Result(gtrid, Outcome.COMMITTED, true, List.of(), Replies.NO_ABORT, false);
    }
    if (!DatabaseErrors.has(Condition.COMMIT_REJECTED, Phase.COMMIT, failure)) {
      return inquire(gtrid);
    }
    calls.setLocalCommit(LocalCommit.LOCAL_COMMIT_NEVER);
    try {
      calls.rollBack(shared.timeouts.rollback());
    } catch (CallFailure failed) {
      Background.LOG.log(System.Logger.Level.INFO, "the agent will find the rollback", failed);
    }
    return Replies.aborted(gtrid, failure.abort());
  }

  private Result inquire(String gtrid) {
    CommitReply reply;
    try {
      reply = calls.commit(tickets, Set.of(), shared.timeouts.commit(),
          answer -> answer.getOnePhase() == OnePhase.ONE_PHASE_UNPROVABLE);
    } catch (CallFailure failed) {
      throw Failures.unknown(gtrid, failure.getMessage() + "; " + failed.getMessage());
    }
    if (!Replies.isSettled(reply.getOutcome())) {
      throw new OutcomeUnknownException("transaction " + gtrid + ": " + failure.getMessage()
          + ". The database can't prove the outcome: check the data before you repeat the work",
          gtrid);
    }
    Result result = Replies.of(gtrid, reply);
    return result.aborted() ? Replies.aborted(gtrid, failure.abort()) : result;
  }
}
