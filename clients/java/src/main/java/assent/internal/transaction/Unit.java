package assent.internal.transaction;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import assent.Abort;
import assent.AbortCause;
import assent.AbortedException;
import assent.AssentException;
import assent.BranchCause;
import assent.InvalidRequestException;
import assent.Result;
import assent.Transaction;
import assent.internal.branch.OwnBranch;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.transaction.UnitState.Phase;
import assent.internal.values.Causes;
import assent.v1.Common.Finisher;
import io.grpc.Deadline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import javax.sql.DataSource;

/**
 * A unit of work in one process: a transaction that it began, or a join. This class decides whether
 * the work is complete enough to commit; the subclasses call the coordinator. Several threads may
 * work in a unit, and one ends it.
 */
public abstract class Unit implements Admission.Activity, Demarcated {
  /** Is notified when the calling thread's association with a unit of one client changes. */
  public interface Listener {
    void entered(Unit unit);

    void left();
  }

  /** It spans all clients, so that mixing two can be detected. */
  private static final ThreadLocal<Unit> CURRENT = new ThreadLocal<>();

  final Shared shared;
  final UnitState state = new UnitState(this::doomed);
  final Enlistments own;
  final AgentWork agentWork;
  volatile Result result;

  private final Set<Unit> openUnits;
  private final List<Listener> listeners;
  /** The number of threads that are associated with it. */
  private final AtomicInteger threads = new AtomicInteger();
  /** The thread that began it, or the last one that resumed it if JTA demarcates it. */
  private volatile Thread owner = Thread.currentThread();
  private final Callbacks callbacks = new Callbacks();
  private final Transaction transaction;
  private final OutgoingCalls outgoingCalls;
  private final Connections connections;
  private final AtomicReference<Thread> endedBy = new AtomicReference<>();
  private final ReentrantLock ending = new ReentrantLock(); // Excludes the timeout.
  private boolean abortDone;
  /** The thread that ends it was associated with it. */
  private boolean endedFromInside;

  /** The unit is in {@code openUnits} from its begin until its end or its expiry. */
  Unit(Shared shared, Set<Unit> openUnits, List<Listener> listeners) {
    shared.admission.checkOpen();
    this.shared = shared;
    this.openUnits = openUnits;
    this.listeners = listeners;
    own = new Enlistments(state, shared.background);
    agentWork = new AgentWork(shared, state, own);
    outgoingCalls = new OutgoingCalls(shared, state, this::ensureBegun);
    transaction =
        new TransactionHandle(shared, state, this::agentBranches, outgoingCalls, this::ensureBegun);
    connections = new OwnConnections(own, outgoingCalls, state.messages(), shared.safeguards,
        this::beginAtFirstUse, this::observe);
  }

  /** The calling thread's unit, or null. */
  public static Unit current() {
    return CURRENT.get();
  }

  /** Suspends the thread's unit, and associates the given one, which may be null. */
  public static Unit swap(Unit unit) {
    Unit previous = CURRENT.get();
    if (previous != unit) {
      if (previous != null) {
        previous.threads.decrementAndGet();
        previous.listeners.forEach(Listener::left);
      }
      if (unit != null) {
        unit.threads.incrementAndGet();
        if (unit.isDemarcatedByJta()) {
          unit.owner = Thread.currentThread();
        }
        unit.listeners.forEach(listener -> listener.entered(unit));
      }
      CURRENT.set(unit);
    }
    return previous;
  }

  /** Makes the first calls. After a failure the caller must call {@link #rollBack}. */
  abstract void open();

  /** Obtains the gtrid, if that was left to the first use. */
  abstract void ensureBegun();

  /** The finisher of a branch that is about to be registered. */
  abstract Finisher finisherOf(OwnBranch branch);

  /** Empty unless it is a join. */
  String joinId() {
    return "";
  }

  /** Whether it begins without a coordinator, and is promoted when it needs one. */
  public boolean isLocalFirst() {
    return false;
  }

  /** Begins a waiting branch, under the lock of the enlistments. */
  abstract void beginAtFirstUse(OwnBranch branch, String sql);

  /** Prepares the own connections. A failure is thrown, or left in their guards. */
  void prepare() {
    own.prepare();
  }

  /** Ends a unit whose work is prepared. Throws unless it succeeds. */
  abstract void complete();

  /** Ends a unit that has failed. */
  abstract void abort();

  /** Opens the unit, and associates the thread with it. */
  public final void begin() {
    shared.admission.enter(this);
    openUnits.add(this);
    swap(this);
    try {
      open();
    } catch (RuntimeException | Error e) {
      rollBack(e);
      throw e;
    }
  }

  public Connections connections() {
    return connections;
  }

  /** Before the application runs these statements. */
  void observe(OwnBranch branch, List<String> texts) {}

  /** The branches in which the application's statements through agents run. */
  AgentWork agentBranches() {
    return agentWork;
  }

  /** Registers the branch, unless Begin has done that, and begins it. */
  final void beginBranch(OwnBranch branch) {
    String resource = branch.resource();
    if (agentWork.uses(resource)) {
      throw new InvalidRequestException(resource + " has a branch at its agent in this "
          + "transaction, which a JDBC connection would not see: use only one of the two");
    }
    if (branch.gid().isEmpty()) {
      if (isLocalFirst() && branch.lease().asksForReadOnly()) {
        branch.beginUnpromoted(true); // Its server may be a standby, which has no branches.
        if (branch.isKeptReadOnly()) {
          return;
        }
      }
      Finisher finisher =
          new Registration(shared, state, joinId(), branch).register(finisherOf(branch));
      if (finisher != Finisher.FINISHER_APP) {
        own.lent().remove(branch);
      }
    }
    beginRegistered(branch);
  }

  static void beginRegistered(OwnBranch branch) {
    if (branch.isLocal()) {
      branch.promote();
    } else {
      branch.begin();
    }
  }

  public UnitState state() {
    return state;
  }

  public Transaction transaction() {
    return transaction;
  }

  public OutgoingCalls outgoingCalls() {
    return outgoingCalls;
  }

  public Callbacks callbacks() {
    return callbacks;
  }

  public Enlistments enlistments() {
    return own;
  }

  @Override
  public Phase phase() {
    return state.phase();
  }

  @Override
  public boolean hasFailed() {
    return failure() != null;
  }

  /** Whether the pool is inside an AssentDataSource of this unit's client. */
  public boolean clientWraps(DataSource pool) {
    return shared.wrappedPools.contains(pool);
  }

  /** Whether JTA may commit it. */
  public boolean isDemarcatedByJta() {
    return false;
  }

  public boolean isSuspended() {
    return threads.get() == 0;
  }

  /** Also true if this thread has suspended it. */
  @Override
  public boolean isOfThisThread() {
    return owner == Thread.currentThread() || current() == this;
  }

  @Override
  public boolean needsThisThread() {
    return wasEndedByThisThread();
  }

  @Override
  public long nanosToWait(Deadline grace, Duration commitTimeout) {
    if (!state.gtrid.isEmpty() && (isEnding() || !isDemarcatedByJta())) {
      return state.deadline.timeRemaining(NANOSECONDS) + commitTimeout.toNanos();
    }
    return isSuspended() && !owner.isAlive() ? 0 : grace.timeRemaining(NANOSECONDS);
  }

  private boolean isEnding() {
    return endedBy.get() != null;
  }

  public boolean wasEndedByThisThread() {
    return endedBy.get() == Thread.currentThread();
  }

  /** Commits the transaction, or finishes the join. Throws unless that succeeds. */
  @Override
  public final void finish() {
    claimEnd();
    beforeCompletion();
    outgoingCalls.closeForCommit();
    end(() -> {
      if (prepareOrAbort()) {
        complete();
      } else {
        throw doomed();
      }
    });
  }

  /**
   * Rolls back, because of the error if it is not null.
   *
   * @throws AbortedException if the error is only the effect of a deadlock across databases
   */
  @Override
  public void rollBack(Throwable error) {
    claimEnd();
    outgoingCalls.close();
    state.beginRollback();
    if (error != null) {
      state.fail(error);
    }
    end(this::abortOnce);
    // The waiting statement was cancelled, and only the coordinator knows why.
    if (wasDeadlockVictim()
        && (DatabaseErrors.wasCancelled(error) || error instanceof AssentException)) {
      throw Failures.aborted(result, error);
    }
  }

  /** Frees the locks of a unit whose deadline has passed. Its owner still has to end it. */
  final void expire() {
    stop(state.timedOut());
  }

  /** Like {@link #expire}, when its client closes. */
  final void stopForClose() {
    stop(new AbortedException(state.gtrid,
        new Abort(AbortCause.CLIENT_ROLLBACK, "its AssentClient was closed"), null));
  }

  private void stop(AbortedException cause) {
    if (ending.tryLock()) {
      try {
        if (!state.isSealed()) {
          state.fail(cause);
          abortOnce();
          shared.admission.leave(this);
        }
      } finally {
        ending.unlock();
      }
    }
  }

  private void claimEnd() {
    if (!endedBy.compareAndSet(null, Thread.currentThread())) {
      throw new IllegalStateException(this + " is ending, or has ended");
    }
  }

  /** Flushes the persistence contexts that are new since the last call. A failure is final. */
  public final void flushEarly() {
    try {
      for (Runnable flush; !isEnding() && !state.cannotCommit()
          && (flush = callbacks.takeFlush()) != null;) {
        flush.run();
      }
    } catch (RuntimeException e) {
      state.fail(e);
    }
  }

  private void beforeCompletion() {
    Unit outer = swap(this);
    try {
      for (Callbacks.Callback next; !state.cannotCommit() && (next = callbacks.next()) != null;) {
        next.beforeCompletion().run();
      }
    } catch (Exception | Error e) {
      state.fail(e);
    } finally {
      if (outer != this) {
        swap(outer);
      }
    }
  }

  /** Runs an action that ends the unit to completion, even if the thread is interrupted. */
  private void end(Runnable way) {
    ending.lock();
    boolean interrupted = Thread.interrupted();
    endedFromInside = current() == this;
    try {
      shared.background.onPlatformThread(() -> {
        try {
          way.run();
        } finally {
          state.seal();
          own.release();
        }
      });
    } catch (AbortedException e) {
      own.throwIfEscaped(state.firstFailure());
      throw e;
    } finally {
      openUnits.remove(this);
      state.setPhase(finalPhase());
      ending.unlock();
      if (current() == this) {
        swap(null);
      }
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
      callbacks.afterCompletion(state.phase());
      shared.admission.leave(this);
    }
    own.throwIfEscaped(state.firstFailure());
  }

  private Phase finalPhase() {
    if (own.hasEscaped(state.firstFailure()) || result != null && result.heuristic()) {
      return Phase.UNKNOWN;
    }
    if (result != null && result.committed()) {
      return Phase.COMMITTED;
    }
    return abortDone && result == null || result != null && result.aborted() ? Phase.ABORTED
        : Phase.UNKNOWN;
  }

  private boolean prepareOrAbort() {
    state.setPhase(Phase.PREPARING);
    state.failIfExpired();
    state.seal();
    own.seal();
    try {
      if (state.hasRunningOperation()) {
        throw new AbortedException(state.gtrid, new Abort(AbortCause.CLIENT_ROLLBACK, "",
            BranchCause.STATEMENT_RUNNING, "", "an operation was still running"), null);
      }
      if (!state.isRollbackOnly() && state.firstFailure() == null && own.failure(false) == null) {
        prepare();
        if (own.failure(false) == null) {
          return true;
        }
      }
    } catch (RuntimeException | Error e) {
      state.failPrepare(e);
    }
    state.setPhase(Phase.ROLLING_BACK);
    abortOnce();
    return false;
  }

  private void abortOnce() {
    state.seal();
    if (!abortDone) {
      abortDone = true;
      if (!endedFromInside || threads.get() > 1) {
        own.all().forEach(OwnBranch::retireConnection);
      }
      own.abandon(); // This may reveal the cause, so it comes first.
      abort();
    }
  }

  /** The first failure; null if the unit was only asked to roll back. */
  final Throwable failure() {
    return state.firstFailure() != null ? state.firstFailure() : own.failure(false);
  }

  /** The failure as an abort; null if it is the application's own. */
  AbortedException abortCause() {
    Throwable first = state.firstFailure();
    AbortedException inDatabase = own.failure(Causes.find(first, SQLException.class) != null);
    AbortedException wrapped = Causes.find(first, AbortedException.class);
    return wrapped != null ? wrapped : inDatabase;
  }

  private boolean wasDeadlockVictim() {
    return result != null && (result.abort().cause() == AbortCause.DEADLOCK
        || result.abort().cause() == AbortCause.SELF_DEADLOCK);
  }

  /** Stores the result of a rollback, with the local cause if the coordinator has no better one. */
  final void noteRollback(Result reply) {
    result = reply;
    AbortedException cause = abortCause();
    if (cause != null && reply.aborted() && !wasDeadlockVictim()) {
      result = Replies.aborted(reply.gtrid(), cause.abort());
    }
  }

  private AssentException doomed() {
    Throwable failure = failure();
    if (result != null && !result.aborted()) {
      return Failures.unknown(state.gtrid,
          "it was to be rolled back, but it is " + result.outcome());
    }
    if (wasDeadlockVictim()) {
      return Failures.aborted(result, failure);
    }
    String why = failure == null ? "it was marked for rollback"
        : failure instanceof AssentException ? failure.getMessage() : failure.toString();
    AbortedException cause = abortCause();
    return new AbortedException(this + " is rolled back: " + why, state.gtrid,
        cause == null ? new Abort(AbortCause.CLIENT_ROLLBACK, why) : cause.abort(),
        cause != null && cause.retryable(), failure);
  }

  @Override
  public String toString() {
    return state.toString();
  }
}
