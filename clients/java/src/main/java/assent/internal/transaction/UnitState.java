package assent.internal.transaction;

import assent.Abort;
import assent.AbortCause;
import assent.AbortedException;
import assent.AssentException;
import assent.InvalidRequestException;
import assent.StatementException;
import assent.internal.transport.Deadlines;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** A unit's identity and phase. It admits operations until the unit fails or is sealed. */
public final class UnitState {
  /** The last three are final. A finished join is UNKNOWN, because its caller decides later. */
  public enum Phase { ACTIVE, ROLLBACK_ONLY, PREPARING, ROLLING_BACK, COMMITTED, ABORTED, UNKNOWN }

  volatile String gtrid = "";
  volatile String token = "";
  volatile String traceparent = "";
  /** The traceparent of its options. Empty in a join. */
  volatile String givenTrace = "";
  volatile Deadline deadline = Deadlines.after(Duration.ofDays(1));
  /** Its context may have reached another service. */
  volatile boolean exported;
  /** Counts the calls that may have led to work elsewhere: in another service, or at an agent. */
  final AtomicInteger remoteWork = new AtomicInteger();
  /** Counts the contexts that the application may send at any time. */
  final AtomicInteger looseContexts = new AtomicInteger();
  /** Its leader checks the accounts of calls. */
  volatile boolean checksAccounts;
  /** It has requested a named lock. */
  volatile boolean locking;

  private final Supplier<AssentException> doomed;
  private final PendingMessages messages = new PendingMessages();
  private final AtomicInteger operations = new AtomicInteger();
  private final AtomicReference<Throwable> doom = new AtomicReference<>();
  private volatile Phase phase = Phase.ACTIVE;
  private volatile boolean rollbackOnly;
  private volatile boolean sealed;

  /** {@code doomed} supplies the error for work that follows a failure. */
  UnitState(Supplier<AssentException> doomed) {
    this.doomed = doomed;
  }

  public String givenTrace() {
    return givenTrace;
  }

  public PendingMessages messages() {
    return messages;
  }

  public boolean hasEnded() {
    return phase.compareTo(Phase.COMMITTED) >= 0;
  }

  void setPhase(Phase next) {
    phase = next;
  }

  public Phase phase() {
    Phase now = phase;
    return now == Phase.ACTIVE && cannotCommit() ? Phase.ROLLBACK_ONLY : now;
  }

  boolean cannotCommit() {
    return rollbackOnly || doom.get() != null || deadline.isExpired();
  }

  boolean isRollbackOnly() {
    return rollbackOnly;
  }

  /** Like {@link #setRollbackOnly}, for the thread that ends the unit. It never throws. */
  void beginRollback() {
    rollbackOnly = true;
  }

  public void setRollbackOnly() {
    setRollbackOnly(0);
  }

  /** A test's own transaction keeps the messages before the mark of {@link PendingMessages}. */
  void setRollbackOnly(long messagesMark) {
    rollbackOnly = true;
    if (phase != Phase.ACTIVE && phase != Phase.ROLLING_BACK && phase != Phase.ABORTED) {
      throw new IllegalStateException(this + " can't be marked for rollback: it is " + phase);
    }
    messages.undoSince(messagesMark);
  }

  /** Prevents the commit, and further work. */
  public void fail(Throwable error) {
    if (!sealed) {
      doom.compareAndSet(null, error);
    }
  }

  /** Like {@link #fail}, for the thread that has sealed the unit and prepares it. */
  void failPrepare(Throwable error) {
    doom.compareAndSet(null, error);
  }

  void failIfExpired() {
    if (!sealed && deadline.isExpired()) {
      fail(timedOut());
    }
  }

  /** Null if there is none. */
  Throwable firstFailure() {
    return doom.get();
  }

  /** A failure of the operation prevents the commit, even if the application catches it. */
  public <T, E extends Exception> T work(Operation<T, E> operation) throws E {
    operations.incrementAndGet(); // Before the check, so that a commit can't miss it.
    try {
      checkOpen();
      return operation.run();
    } catch (StatementException undone) {
      throw undone;
    } catch (Exception | Error e) {
      fail(e);
      throw e;
    } finally {
      operations.decrementAndGet();
    }
  }

  void checkOpen() {
    failIfExpired();
    if (doom.get() != null) {
      throw doomed.get();
    }
    if (sealed) {
      throw new InvalidRequestException(
          this + " has ended and accepts no more work: begin another");
    }
  }

  AbortedException timedOut() {
    return new AbortedException(gtrid,
        new Abort(AbortCause.DEADLINE_PASSED, "its timeout has expired"), null);
  }

  /** Refuses further operations, and ignores later calls of {@link #fail}. */
  void seal() {
    sealed = true;
  }

  boolean isSealed() {
    return sealed;
  }

  boolean hasRunningOperation() {
    return operations.get() > 0;
  }

  @Override
  public String toString() {
    return gtrid.isEmpty() ? "the transaction" : "transaction " + gtrid;
  }
}
