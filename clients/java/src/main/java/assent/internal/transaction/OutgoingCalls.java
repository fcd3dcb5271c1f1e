package assent.internal.transaction;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import assent.InvalidRequestException;
import assent.internal.transport.Deadlines;
import assent.internal.values.Receipt;
import assent.internal.values.Safeguards;
import assent.internal.values.Screening;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** The calls to other services that are made for a unit, on any thread. */
public final class OutgoingCalls {
  /** The remote work that preceded a savepoint. */
  public record Mark(Account.Position calls, int remoteWork, int looseContexts, int uncollected) {}

  final Account account = new Account();
  private final Shared shared;
  private final UnitState state;
  private final Runnable ensureBegun;
  private final Safeguards safeguards;
  /**
   * The marks of the savepoints that the application has set on connections, by resource and name.
   */
  private final Map<List<String>, Mark> marks = new ConcurrentHashMap<>();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  /** Counts the calls that have no entry in the account. */
  private final AtomicInteger uncollected = new AtomicInteger();
  private volatile int running;
  private volatile Account.Entry cancelled;
  private boolean closed;

  OutgoingCalls(Shared shared, UnitState state, Runnable ensureBegun) {
    this.shared = shared;
    this.state = state;
    this.ensureBegun = ensureBegun;
    this.safeguards = shared.safeguards;
  }

  String context() {
    state.exported = true;
    return state.work(() -> {
      ensureBegun.run();
      return new TransactionContext(state.gtrid, Deadlines.left(state.deadline).toMillis(),
          state.token).text();
    });
  }

  /** Whether each request between {@link #begin} and {@link #end} needs {@link #collect}. */
  public boolean collects() {
    return safeguards.areOn();
  }

  /**
   * The context for one call, after which {@link #end} must be called. Empty if the unit is ending.
   */
  public Optional<String> begin() {
    lock.lock();
    try {
      if (closed) {
        return Optional.empty();
      }
      running++;
    } finally {
      lock.unlock();
    }
    int failed = 1;
    try {
      if (!collects()) {
        state.remoteWork.incrementAndGet();
        uncollected.incrementAndGet();
      }
      String context = context();
      if (collects() && !state.checksAccounts && !shared.testMode) {
        throw refuse("the leader of " + state + " is too old to check the receipts of calls: "
            + "upgrade the coordinators, or turn safeguards off");
      }
      failed = 0;
      return Optional.of(context);
    } finally {
      leave(failed); // It also wakes the commit, whose deadline a promotion has just set.
    }
  }

  /** Records one request in the account. */
  public Account.Entry collect(Account.Request request) {
    return account.begin(request);
  }

  /** Takes a complete reply, whose header with the receipt may be null. */
  public void noteReply(Account.Entry call, int status, String header) {
    Receipt receipt = Receipt.find(header, call.id()).orElse(null);
    if (receipt == null && status < 300 && shared.testMode) { // The reply of a mock.
      receipt = new Receipt(call.id(), call.id(), false, true);
    }
    if (!account.noteReply(call, status, receipt)) {
      throw refuse("the call " + call + " has succeeded without a receipt, so its work may have "
          + "committed separately: upgrade that service, give it Assent's middleware, or remove "
          + "it from the host list");
    }
  }

  /** The application has cancelled the call, and so does not get its reply. */
  public void noteCancellation(Account.Entry call) {
    call.lose();
    cancelled = call;
  }

  public Optional<Account.Entry> lastCancelled() {
    return Optional.ofNullable(cancelled);
  }

  /** The application could not decode the latest reply, and handles that as a failure. */
  public void acknowledgeUnreadable() {
    account.lastEnded().filter(Account.Entry::isKept).ifPresent(call -> {
      call.lose();
      call.acknowledge();
    });
  }

  private InvalidRequestException refuse(String message) {
    InvalidRequestException error = new InvalidRequestException(message);
    state.fail(error);
    return error;
  }

  public Mark mark() {
    return new Mark(account.position(), state.remoteWork.get(), state.looseContexts.get(),
        uncollected.get());
  }

  /** After a nested transaction has rolled back. The unit fails unless that has undone it all. */
  public void noteRollback(Mark mark) {
    Optional<Account.Entry> remains = account.rollBackTo(mark.calls());
    if (areRunning() || remains.isPresent() || mark.remoteWork() != state.remoteWork.get()) {
      state.fail(new IllegalStateException("a nested transaction was rolled back, but its work in "
          + "another service or at an agent can't be undone alone: do that work outside it"
          + remains.map(call -> " (" + call + ")").orElse("")));
    } else if (state.looseContexts.get() > 0 && safeguards.apply("A nested transaction was rolled "
        + "back after Transaction.context(), and may have left the work of a service in place")) {
      state.fail(new IllegalStateException("a nested transaction was rolled back after "
          + "Transaction.context(), so it may have called a service whose work can't be undone "
          + "alone: pass the context on with assent.propagate-to, or run it before the call"));
    }
  }

  /** Follows the savepoints of one connection. They are not meant to undo other databases. */
  void noteCommand(String resource, Screening.Command command) {
    if (command.kind() == Screening.Kind.SAVEPOINT) {
      marks.put(List.of(resource, command.argument()), mark());
    } else if (command.kind() == Screening.Kind.ROLLBACK_TO) {
      Mark mark = marks.get(List.of(resource, command.argument()));
      if (mark != null && (account.rollBackTo(mark.calls()).isPresent() || areRunning()
          || mark.uncollected() != uncollected.get()
          || mark.looseContexts() != state.looseContexts.get())) {
        state.fail(new IllegalStateException(resource + " was rolled back to a savepoint across a "
            + "call to a service, whose work can't be undone alone: call it after the savepoint "
            + "has been released"));
      }
    }
  }

  /** Whether a service or an agent may have work of this unit that only an abort can undo. */
  boolean mayHaveEffects() {
    return areRunning() || state.remoteWork.get() > 0 || account.hasEffects();
  }

  /** The call has its response, or has failed. */
  public void end() {
    leave(1);
  }

  private void leave(int calls) {
    lock.lock();
    try {
      running -= calls;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  public boolean areRunning() {
    return running > 0;
  }

  void close() {
    lock.lock();
    closed = true;
    lock.unlock();
  }

  /** A service would refuse a call that arrives after the commit, possibly unnoticed. */
  void closeForCommit() {
    close();
    if (state.cannotCommit()) {
      return;
    }
    if (!areRunning()) {
      account.ignoredFailure().ifPresent(why -> state.fail(new InvalidRequestException(why)));
    } else if (safeguards.apply("A commit waits for a call to a service that the transaction has "
        + "started, and whose result it ignores")) {
      state.fail(new InvalidRequestException("a call to a service was still running at the "
          + "commit: wait for its response, or start it after the commit"));
    } else {
      awaitEnd();
    }
  }

  private void awaitEnd() {
    boolean interrupted = false;
    lock.lock();
    try {
      while (running > 0 && !state.cannotCommit()) {
        try {
          changed.awaitNanos(state.deadline.timeRemaining(NANOSECONDS));
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } finally {
      lock.unlock();
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
