package assent.internal.transaction;

import assent.AbortedException;
import assent.Outcome;
import assent.Result;
import assent.internal.branch.OwnBranch;
import assent.v1.TransactionServiceOuterClass.FinishJoinReply;
import assent.v1.TransactionServiceOuterClass.FinishJoinRequest;
import assent.v1.TransactionServiceOuterClass.StartJoinReply;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A resumed join of the test mode. It has no leader, so a successful call commits at its end. */
final class TestModeJoin extends ResumedJoin {
  private static final int TIMEOUT_MS = 3_600_000;

  /** The sessions of a single call. */
  private static final class LocalSessions extends Parking {
    LocalSessions(Cluster cluster, String context) {
      super(cluster, context);
    }

    @Override
    void beginAtFirstUse(OwnBranch branch, String sql) {
      branch.beginUnpromoted(true);
    }

    @Override
    void leave() {
      drop(null);
    }
  }

  private volatile Result outcome = Replies.aborted(state.gtrid, Replies.NO_ABORT);

  TestModeJoin(Cluster cluster, Invitation invitation) {
    super(cluster, invitation, new LocalSessions(cluster, invitation.context()), "");
  }

  @Override
  StartJoinReply start() {
    return StartJoinReply.newBuilder().setResumable(true).setRemainingMs(TIMEOUT_MS).build();
  }

  @Override
  void complete() {
    for (OwnBranch branch : parking.own.used()) {
      AbortedException failure = branch.commitUnpromoted();
      if (failure != null) {
        throw failure;
      }
    }
    shared.committedMessages.addAll(state.messages().list());
    outcome = new Result(state.gtrid, Outcome.COMMITTED, true, List.of(), Replies.NO_ABORT, false);
    super.complete();
  }

  @Override
  FinishJoinReply sendFinish(FinishJoinRequest.Builder request, Duration retryFor) {
    return FinishJoinReply.getDefaultInstance();
  }

  @Override
  void sendRollback() {}

  @Override
  public CompletableFuture<Result> holdEnded() {
    return parking.ended.thenApply(none -> outcome);
  }

  @Override
  public Object hookQueue() {
    return this;
  }
}
