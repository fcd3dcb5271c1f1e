package assent.internal.transaction;

import assent.Abort;
import assent.AbortCause;
import assent.AbortedException;
import assent.BranchCause;
import assent.InvalidRequestException;
import assent.UnavailableException;
import assent.internal.branch.ConnectionSource;
import assent.internal.branch.Guard;
import assent.internal.branch.Lease;
import assent.internal.branch.Modes;
import assent.internal.branch.OwnBranch;
import assent.internal.branch.ParkedSession;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.generated.ErrorTable.Phase;
import assent.internal.transport.Background;
import assent.internal.transport.Deadlines;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.ReentrantLock;

/** One call's use of the parked sessions: its turn, its savepoints and its effects. */
final class CallSessions implements Connections {
  private final Parking parking;
  private final UnitState state;
  private final OutgoingCalls outgoing;
  private final SharedSavepoint whole;
  /** Held during a statement, so that no other thread moves its savepoints. */
  private final ReentrantLock lock = new ReentrantLock();
  /**
   * The borrowed connections, each with the last failure that is not this call's, or is recorded.
   */
  private final Map<OwnBranch, Optional<AbortedException>> borrowed = new ConcurrentHashMap<>();
  private final Queue<AutoCloseable> handles = new ConcurrentLinkedQueue<>();
  private SharedSavepoint inner; // Null outside the application's own transaction.
  private boolean hasTurn;
  private volatile boolean ended;
  private volatile boolean autoCommit;
  private volatile boolean effects;
  private volatile boolean resumed;
  private volatile AbortedException transientFailure;

  CallSessions(Parking parking, UnitState state, OutgoingCalls outgoing) {
    this.parking = parking;
    this.state = state;
    this.outgoing = outgoing;
    whole = new SharedSavepoint(parking.newSavepoint(), Modes.UNCHANGED);
  }

  /** From now on, the error of a statement outside an inner transaction undoes only itself. */
  void emulateAutoCommit() {
    autoCommit = true;
  }

  boolean hasEffects() {
    return effects;
  }

  /** Whether it has borrowed a session in which an earlier call has worked. */
  boolean hasResumed() {
    return resumed;
  }

  /** Runs a step under the lock. Its failure aborts the transaction. */
  private <T> T step(Operation<T, SQLException> step) {
    return state.work(() -> {
      lock.lock();
      try {
        if (ended) {
          throw new InvalidRequestException("the call in " + state + " has ended");
        }
        return step.run();
      } catch (SQLException e) {
        throw explain(e);
      } finally {
        lock.unlock();
      }
    });
  }

  void takeTurn() {
    step(() -> {
      if (!hasTurn) {
        awaitTurn();
        hasTurn = true;
      }
      return null;
    });
  }

  private void awaitTurn() {
    Duration timeout = parking.shared.joinLockTimeout;
    Duration patience = timeout.isZero() ? Deadlines.left(state.deadline) : timeout;
    ParkingState.Turn turn;
    parking.awaitSessions();
    try {
      turn = parking.calls.takeTurn(this, patience);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UnavailableException("the call was interrupted while it waited for another call",
          state.gtrid, false);
    }
    if (turn == ParkingState.Turn.CLOSED) {
      throw parking.lost("the transaction has failed");
    }
    if (turn == ParkingState.Turn.TIMED_OUT) {
      throw new AbortedException(state.gtrid, new Abort(AbortCause.BRANCH_VOTED_NO, "",
          BranchCause.LOCK_TIMEOUT, "", "another call of " + state + " has kept this service's "
          + "sessions for more than " + patience.toMillis() + " ms: do not call back into a "
          + "service that waits for a reply, or raise ASSENT_JOIN_LOCK_TIMEOUT_MS"), null);
    }
  }

  @Override
  public OwnBranch borrow(ConnectionSource source, ConnectionSource.Login login) {
    return step(() -> {
      takeTurn();
      OwnBranch branch = parking.own.connection(source, login);
      parking.checkouts.admit(branch, parking.shared.tenant);
      resumed = resumed || branch.isUsed() && !borrowed.containsKey(branch);
      borrowed.putIfAbsent(branch, Optional.ofNullable(branch.guard().failure(true)));
      return branch;
    });
  }

  @Override
  public OwnBranch branchOn(Lease lease) {
    OwnBranch branch = lease.branch();
    return branch != null && !ended && borrowed.containsKey(branch) ? branch : state.work(() -> {
      parking.state.checkOpen();
      throw new InvalidRequestException(lease.source().resource() + ": the connection is older "
          + "than this call, so later calls could not resume its work: get it inside the call");
    });
  }

  @Override
  public void noteHandle(AutoCloseable handle) {
    handles.add(handle);
    if (ended) {
      closeHandles();
    }
  }

  @Override
  public void start(OwnBranch branch, String sql) {
    step(() -> {
      ParkedSession session = parking.sessionOf(branch);
      if (inner != null && !session.provide(inner.modes.isolation())) {
        throw new InvalidRequestException(branch.resource() + ": earlier work of " + state
            + " has begun the session at another isolation level than this transaction needs: "
            + "use one level in this service, and make it the pool's default");
      }
      if (branch.isWaiting()) {
        extendSavepointsTo(session);
        session.begin(parking.shared.joinLockTimeout,
            () -> parking.connections().start(branch, sql));
      }
      return null;
    });
  }

  private void extendSavepointsTo(ParkedSession session) {
    whole.extendTo(session);
    if (inner != null) {
      inner.extendTo(session);
    }
  }

  @Override
  public <T> T run(OwnBranch branch, Statement statement, List<String> texts, boolean rewritable,
      OwnBranch.Call<T> call) throws SQLException {
    ParkedSession session = parking.sessionOf(branch);
    OwnBranch.Call<T> work = unused -> branch.run(statement, texts, rewritable, call,
        command -> {
          outgoing.noteCommand(branch.resource(), command);
          state.messages().noteCommand(branch.resource(), command);
        });
    lock.lock();
    try {
      if (ended) {
        throw Guard.lateWork(branch.resource());
      }
      if (inner != null && inner.modes.readOnly()) {
        session.checkReadOnly(texts);
      }
      extendSavepointsTo(session);
      effects = effects || session.mayWrite(texts);
      return session.run(texts, inner == null && autoCommit, work);
    } finally {
      noteTransientFailure(branch);
      lock.unlock();
    }
  }

  private void noteTransientFailure(OwnBranch branch) {
    Optional<AbortedException> last = Optional.ofNullable(branch.guard().failure(true));
    Optional<AbortedException> noted = borrowed.replace(branch, last);
    if (noted != null && !noted.equals(last)) {
      last.filter(AbortedException::retryable).ifPresent(error -> transientFailure = error);
    }
  }

  /** A failure that no rollback to a savepoint has undone. Null if there is none. */
  AbortedException openFailure() {
    return borrowed.keySet().stream().map(branch -> branch.guard().failure(false))
        .filter(Objects::nonNull).findFirst().orElse(null);
  }

  /** Null unless the call has encountered an error after which its caller should retry. */
  AbortedException transientFailure() {
    borrowed.keySet().forEach(this::noteTransientFailure);
    return transientFailure;
  }

  private AbortedException explain(SQLException error) {
    return Objects.requireNonNullElseGet(openFailure(), () -> DatabaseErrors.failure("",
        "a parked session has failed", DatabaseErrors.classify(Phase.STATEMENT, error), error));
  }

  void beginInner(Modes modes) {
    step(() -> {
      if (inner != null) {
        throw new InvalidRequestException("two transactions of one call overlap: keep the call's "
            + "transactions on its thread");
      }
      return inner = new SharedSavepoint(parking.newSavepoint(), modes);
    });
  }

  /** Throws if the whole transaction has failed. */
  void endInner(boolean keep) {
    try {
      step(() -> {
        transientFailure();
        inner.end(keep);
        return null;
      });
    } finally {
      inner = null;
    }
  }

  /** Keeps or undoes the call's work. After an exception, drop the parking. */
  void end(boolean keep) {
    if (!lock.tryLock()) {
      throw new AbortedException(state.gtrid, new Abort(AbortCause.CLIENT_ROLLBACK, "",
          BranchCause.STATEMENT_RUNNING, "", "a statement of the call was still running"), null);
    }
    try {
      transientFailure();
      stop();
      if (inner != null) {
        throw new InvalidRequestException("a transaction of the call is still open at its end: "
            + "commit it or roll it back");
      }
      if (!keep || openFailure() == null) {
        whole.end(keep);
      }
      if (openFailure() != null) {
        throw openFailure();
      }
    } catch (SQLException e) {
      throw explain(e);
    } finally {
      lock.unlock();
    }
  }

  /** After {@link #end}, on any thread: resets the sessions for the next call, and admits it. */
  void endTurn() {
    lock.lock();
    try {
      for (ParkedSession session : whole.sessions()) {
        effects |= session.endCall();
      }
      borrowed.clear(); // Their later failures are those of other calls.
      parking.calls.endTurn(this);
    } catch (SQLException e) {
      throw explain(e);
    } finally {
      lock.unlock();
    }
  }

  /** Refuses further statements. */
  void stop() {
    ended = true;
    closeHandles();
  }

  private void closeHandles() {
    for (AutoCloseable handle; (handle = handles.poll()) != null;) {
      try {
        handle.close();
      } catch (Exception e) { // The guard has recorded it, if it matters.
        Background.LOG.log(System.Logger.Level.DEBUG, "a statement could not be closed", e);
      }
    }
  }
}
