package assent.internal.transaction;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import assent.Abort;
import assent.AbortCause;
import assent.AbortedException;
import assent.JoinOptions;
import assent.Result;
import assent.internal.branch.OwnBranch;
import assent.internal.branch.ParkedSession;
import assent.internal.transport.Background;
import assent.v1.TransactionServiceOuterClass.AwaitJoinReply;
import assent.v1.TransactionServiceOuterClass.ParkingOrder;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The unprepared sessions that this process keeps for one transaction
 * (docs/internals/resumed-joins.md). They end as one join, whose id is that of the parking.
 */
class Parking extends JoinUnit {
  final ParkingState calls = new ParkingState();
  final Checkouts checkouts = new Checkouts();
  /** Completes when the sessions are prepared or rolled back. */
  final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final Map<OwnBranch, ParkedSession> sessions = new ConcurrentHashMap<>();
  private final AtomicLong savepoints = new AtomicLong();
  /** Completes when no call that has replied is using the sessions. */
  private volatile CompletableFuture<Void> sessionsReady = CompletableFuture.completedFuture(null);
  /** Completes when the calls that have replied have left. Only the call with the turn sets it. */
  private volatile CompletableFuture<Void> callsLeft = CompletableFuture.completedFuture(null);
  private volatile Decision order;
  private volatile boolean reportsFailure = true;

  Parking(Cluster cluster, String context) {
    super(cluster, new Invitation(context, "", JoinOptions.DEFAULT, false));
  }

  /** The leader has accepted this call, and so its token. */
  final void admit(UnitState call) {
    state.token = call.token;
    state.deadline = call.deadline;
  }

  final ParkedSession sessionOf(OwnBranch branch) {
    return sessions.computeIfAbsent(branch, key -> new ParkedSession(key, shared.tenantSettings));
  }

  final String newSavepoint() {
    return "assent_call_" + savepoints.incrementAndGet();
  }

  /**
   * Runs the last steps of a successful call concurrently with its reply and with each other. The
   * call has the turn. If a step fails before the order to prepare, the sessions are rolled back.
   */
  final void afterReply(Runnable endTurn, Runnable finishJoin) {
    calls.enterAgain();
    CompletableFuture<Void> ready = new CompletableFuture<>();
    CompletableFuture<Void> left = new CompletableFuture<>();
    sessionsReady = ready;
    callsLeft = CompletableFuture.allOf(callsLeft, left);
    shared.background.startOrRun(() -> {
      try {
        shared.background.together(List.of(() -> {
          try {
            endTurn.run();
          } finally {
            ready.complete(null);
          }
        }, finishJoin), Runnable::run);
      } catch (RuntimeException | Error e) {
        giveUp("a call has failed after its reply: " + e.getMessage());
      } finally {
        leave();
        left.complete(null);
      }
    });
  }

  /** Lets a call that has replied end its turn, so that the sessions do not count as busy. */
  final void awaitSessions() {
    await(sessionsReady);
  }

  private void await(CompletableFuture<Void> event) {
    event.copy().completeOnTimeout(null, state.deadline.timeRemaining(NANOSECONDS), NANOSECONDS)
        .join();
  }

  /** After a call has ended, or has not started. */
  void leave() {
    ParkingState.Next next = calls.leave(hasBranches() || !agentWork.isEmpty());
    if (next == ParkingState.Next.FORGET) {
      reportsFailure = false;
      end(true, () -> rollBack(null));
    } else if (next == ParkingState.Next.AWAIT_ORDER) {
      order = new Decision(shared, state, state.deadline, joinId());
      order.reply.whenComplete((reply, failure) -> obey(reply));
      order.ask();
    }
  }

  /** The reply is null after a failure. */
  private void obey(AwaitJoinReply reply) {
    awaitSessions();
    ParkingState.Closing closing = calls.close(null);
    if (closing == ParkingState.Closing.REPEATED) {
      return;
    }
    boolean idle = closing == ParkingState.Closing.IDLE;
    if (idle && reply != null && reply.getOrder() == ParkingOrder.PARKING_ORDER_PREPARE) {
      end(true, this::finish);
    } else {
      reportsFailure = reply == null || !Replies.isSettled(reply.getOutcome());
      end(idle, () -> rollBack(lost("the leader has not ordered it to prepare them")));
    }
  }

  /**
   * Rolls back the sessions for a call that aborts the transaction, and reports that itself.
   *
   * @param call null if the call's thread may still be working
   */
  final void drop(Object call) {
    awaitSessions();
    ParkingState.Closing closing = calls.close(call);
    if (closing != ParkingState.Closing.REPEATED) {
      reportsFailure = false;
      end(closing == ParkingState.Closing.IDLE, () -> rollBack(lost("a call has failed")));
    }
  }

  /** For a process that is stopping. On MariaDB and MySQL, PREPARE would release read locks. */
  final void prepareEarly() {
    await(callsLeft);
    if (own.used().stream().noneMatch(branch -> branch.lease().usesXa())
        && calls.closeBetweenCalls()) {
      end(true, this::finish);
    }
  }

  /** Rolls back the sessions, and reports that. */
  final void giveUp(String why) {
    ParkingState.Closing closing = calls.close(null);
    if (closing != ParkingState.Closing.REPEATED) {
      end(closing == ParkingState.Closing.IDLE, () -> rollBack(lost(why)));
    }
  }

  /** A retry of the transaction may succeed. */
  final AbortedException lost(String why) {
    return new AbortedException(state.gtrid, new Abort(AbortCause.JOIN_UNFINISHED,
        "the service has rolled back its sessions of " + this + ", because " + why), null);
  }

  /** A unit that is ended from outside closes its connections, which a thread may be using. */
  private void end(boolean idle, Runnable way) {
    Unit outer = idle ? swap(this) : current();
    try {
      way.run();
    } catch (RuntimeException e) { // The caller's Commit reports it.
      Background.LOG.log(System.Logger.Level.INFO, this + ": " + e.getMessage());
    } finally {
      swap(outer);
      ended.complete(null);
      if (order != null) {
        order.reply.complete(null);
      }
    }
  }

  @Override
  final void abort() {
    if (reportsFailure) {
      super.abort();
    }
  }

  @Override
  public final CompletableFuture<Result> holdEnded() {
    return ended.thenCompose(none -> super.holdEnded());
  }
}
