package assent.internal.transaction;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import assent.internal.transport.CallFailure;
import assent.internal.transport.Deadlines;
import assent.internal.transport.Routes;
import assent.internal.transport.Verb;
import assent.v1.TransactionServiceOuterClass.AwaitJoinReply;
import assent.v1.TransactionServiceOuterClass.AwaitJoinRequest;
import assent.v1.TransactionServiceOuterClass.ParkingOrder;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Waits for the decision on a finished join. It needs a thread only to search for the leader. */
final class Decision {
  private static final Duration WAIT_MAX = Duration.ofSeconds(10);
  private static final int PAUSE_MS = 50;

  /**
   * Completes on a thread that may block: with the outcome, with UNKNOWN after the timeout, or with
   * a CallFailure. Completing it from outside ends the wait.
   */
  final CompletableFuture<AwaitJoinReply> reply = new CompletableFuture<>();
  private final Shared shared;
  private final UnitState join;
  private final Deadline giveUp;
  private final String parkingId;

  Decision(Shared shared, UnitState join, Deadline giveUp) {
    this(shared, join, giveUp, "");
  }

  /** With the id of a parking, an order about its sessions also ends the wait. */
  Decision(Shared shared, UnitState join, Deadline giveUp, String parkingId) {
    this.parkingId = parkingId;
    this.shared = shared;
    this.join = join;
    this.giveUp = giveUp;
  }

  void ask() {
    if (reply.isDone()) {
      return;
    }
    Duration wait = Deadlines.left(giveUp.minimum(Deadlines.after(WAIT_MAX)));
    AwaitJoinRequest request = request().setWaitMs(Deadlines.millis(wait)).build();
    try {
      shared.coordinators
          .start(Verb.AWAIT_JOIN, Routes.groupOf(join.gtrid), request, wait, shared.background)
          .whenCompleteAsync((answer, failure) -> proceed(answer), shared.background::startOrRun);
    } catch (RuntimeException e) {
      reply.completeExceptionally(e);
    }
  }

  /** The answer is null after a failure. */
  private void proceed(AwaitJoinReply answer) {
    if (reply.isDone()) {
      return;
    }
    try {
      AwaitJoinReply known = answer != null ? answer : send(request(), Deadlines.left(giveUp));
      if (Replies.isSettled(known.getOutcome()) || giveUp.isExpired()
          || known.getOrder() != ParkingOrder.PARKING_ORDER_UNSPECIFIED) {
        reply.complete(known);
      } else {
        CompletableFuture.delayedExecutor(PAUSE_MS, MILLISECONDS, shared.background::startOrRun)
            .execute(this::ask);
      }
    } catch (CallFailure | RuntimeException e) {
      reply.completeExceptionally(e);
    }
  }

  /** Reports to the leader that the agents must finish these branches. */
  void reportReleased(String joinId, List<String> gids, Duration retryFor) throws CallFailure {
    send(request().setJoinId(joinId).addAllReleased(gids), retryFor);
  }

  private AwaitJoinRequest.Builder request() {
    return AwaitJoinRequest.newBuilder().setGtrid(join.gtrid).setToken(join.token)
        .setParkingId(parkingId);
  }

  private AwaitJoinReply send(AwaitJoinRequest.Builder request, Duration retryFor)
      throws CallFailure {
    return shared.coordinators.call(Verb.AWAIT_JOIN, Routes.groupOf(join.gtrid))
        .send(request.build(), retryFor);
  }
}
