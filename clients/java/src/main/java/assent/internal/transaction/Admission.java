package assent.internal.transaction;

import assent.InvalidRequestException;
import assent.internal.transport.Deadlines;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** The transactions, joins and batches that a client has to finish before it closes. */
final class Admission {
  private final Set<Object> running = new HashSet<>(); // Units, batches and threads.
  private boolean closed;

  /** A body that is running may retry, and make other calls, while the client drains. */
  synchronized void checkOpen() {
    if (closed && !running.contains(Thread.currentThread())) {
      throw new InvalidRequestException("the AssentClient is closed: create another");
    }
  }

  <T, E extends Exception> T inBody(Unit.Operation<T, E> body) throws E {
    boolean outermost = enter(Thread.currentThread());
    try {
      return body.run();
    } finally {
      if (outermost) {
        leave(Thread.currentThread());
      }
    }
  }

  /** False if it has entered before. */
  synchronized boolean enter(Object work) {
    checkOpen();
    return running.add(work);
  }

  synchronized void leave(Object work) {
    running.remove(work);
    notifyAll();
  }

  /**
   * Admits nothing more, and waits. A begun body or a commit ends by its own deadline; other work
   * gets the grace period. An interrupt ends the wait.
   */
  void drain(Duration grace) {
    await(work -> !(work instanceof Unit unit && unit.isSuspended()), grace);
    synchronized (this) {
      running.removeIf(Thread.class::isInstance);
    }
    await(work -> !(work instanceof Unit unit) || unit.isEnding()
        || !unit.isDemarcatedByJta() && !unit.gtrid.isEmpty(), Duration.ofDays(1));
  }

  private synchronized void await(Predicate<Object> awaited, Duration timeout) {
    closed = true;
    running.removeIf(work -> work == Thread.currentThread()
        || work instanceof Unit unit && unit.wasEndedByThisThread());
    Deadline giveUp = Deadlines.after(timeout);
    try {
      while (running.stream().anyMatch(awaited) && !giveUp.isExpired()) {
        TimeUnit.NANOSECONDS.timedWait(this, giveUp.timeRemaining(TimeUnit.NANOSECONDS));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
