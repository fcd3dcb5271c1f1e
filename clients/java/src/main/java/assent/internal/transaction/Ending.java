package assent.internal.transaction;

import assent.Result;
import assent.internal.transport.CallFailure;
import assent.internal.transport.Reports;
import assent.internal.transport.Routes;
import assent.internal.transport.Verb;
import assent.v1.Common.Ticket;
import assent.v1.TransactionServiceOuterClass.Acknowledgement;
import assent.v1.TransactionServiceOuterClass.BeginReply;
import assent.v1.TransactionServiceOuterClass.CommitReply;
import assent.v1.TransactionServiceOuterClass.CommitRequest;
import assent.v1.TransactionServiceOuterClass.LocalCommit;
import assent.v1.TransactionServiceOuterClass.RollbackReply;
import assent.v1.TransactionServiceOuterClass.RollbackRequest;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** The Commit and Rollback calls of the process that began a transaction. */
final class Ending {
  private final Shared shared;
  private final Beginning beginning;
  private final BeginReply begun;
  private final Acknowledgement acknowledgement;
  private final Account account;
  private LocalCommit localCommit;

  Ending(Shared shared, Beginning beginning, BeginReply begun, boolean waitApplied,
      Account account) {
    this.shared = shared;
    this.beginning = beginning;
    this.begun = begun;
    this.account = account;
    acknowledgement = waitApplied ? Acknowledgement.ACKNOWLEDGEMENT_APPLIED
        : Acknowledgement.ACKNOWLEDGEMENT_DECIDED;
    localCommit = begun.getOnePhase() ? LocalCommit.LOCAL_COMMIT_NEVER
        : LocalCommit.LOCAL_COMMIT_UNSPECIFIED;
  }

  String gtrid() {
    return begun.getGtrid();
  }

  boolean allowsOnePhase() {
    return begun.getOnePhase();
  }

  /** It is sent with every later call. */
  void setLocalCommit(LocalCommit state) {
    localCommit = state;
  }

  /**
   * Lets the called services prepare concurrently with this process. If it is lost, Commit does
   * that.
   */
  void seal() {
    if (begun.getChecksAccounts() && account.hasReceipts()) {
      shared.coordinators.start(Verb.COMMIT, Routes.groupOf(gtrid()),
          CommitRequest.newBuilder().setGtrid(gtrid()).setToken(begun.getToken())
              .setAccount(account.encode(false)).setSealOnly(true).build(),
          Duration.ZERO, shared.background);
    }
  }

  /**
   * Retries until the reply has an outcome, or satisfies {@code alsoFinal}. The request lists
   * {@code committed} even if a concurrent call has taken their queued report.
   */
  CommitReply commit(List<Ticket> tickets, Set<String> committed, Duration retryFor,
      Predicate<CommitReply> alsoFinal) throws CallFailure {
    String group = Routes.groupOf(gtrid());
    List<Reports.Finished> finished = shared.reports.take(group);
    CommitRequest.Builder request = CommitRequest.newBuilder().setGtrid(gtrid())
        .setAcknowledgement(acknowledgement).addAllTickets(tickets).addAllFinished(committed);
    for (Reports.Finished one : finished) {
      if (!committed.contains(one.gid())) {
        request.addFinished(one.gid());
      }
    }
    if (!account.isEmpty()) {
      request.setAccount(account.encode(false));
    }
    if (allowsOnePhase()) {
      request.setLocalCommit(localCommit).setToken(begun.getToken());
    }
    long sentAt = System.nanoTime();
    try {
      return shared.coordinators.call(Verb.COMMIT, group).until(reply -> {
        beginning.keepNext(reply, sentAt);
        return Replies.isSettled(reply.getOutcome()) || alsoFinal.test(reply);
      }).sendEach(() -> {
        beginning.askForNext(request.clearNext());
        return request.build();
      }, retryFor);
    } catch (CallFailure failure) {
      shared.reports.putBack(group, finished);
      throw failure;
    }
  }

  Result rollBack(Duration retryFor) throws CallFailure {
    RollbackReply reply = shared.coordinators.call(Verb.ROLLBACK, Routes.groupOf(gtrid()))
        .until(answer -> Replies.isSettled(answer.getOutcome()))
        .send(RollbackRequest.newBuilder().setGtrid(gtrid()).setToken(begun.getToken())
            .setLocalCommit(localCommit).build(), retryFor);
    return Replies.of(gtrid(), reply.getOutcome(), reply.getAbort());
  }
}
