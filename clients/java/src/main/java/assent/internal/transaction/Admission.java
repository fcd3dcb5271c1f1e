package assent.internal.transaction;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import assent.InvalidRequestException;
import assent.internal.transport.Deadlines;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/** The transactions, joins and batches that a client has to finish before it closes. */
final class Admission {
  private final Set<Object> running = new HashSet<>(); // Units, batches and threads.
  private boolean closed;

  /** A thread with running work may retry, and make other calls, while the client drains. */
  synchronized void checkOpen() {
    if (closed && running.stream().noneMatch(work -> work == Thread.currentThread()
        || work instanceof Unit unit && unit.isOfThisThread())) {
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
   * Admits only the calls of running work, and waits for that work. An interrupt does not end the
   * wait.
   *
   * @return whether the thread was interrupted; its flag is left clear
   */
  synchronized boolean drain(Duration commitTimeout) {
    closed = true;
    running.removeIf(work -> work == Thread.currentThread()
        || work instanceof Unit unit && unit.wasEndedByThisThread());
    Deadline grace = Deadlines.after(commitTimeout);
    boolean interrupted = false;
    for (long left; (left = running.stream()
        .mapToLong(work -> nanosToWait(work, grace, commitTimeout)).max().orElse(0)) > 0;) {
      try {
        NANOSECONDS.timedWait(this, left);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    running.clear();
    notifyAll();
    return Thread.interrupted() || interrupted;
  }

  private static long nanosToWait(Object work, Deadline grace, Duration commitTimeout) {
    if (work instanceof Batch) {
      return Long.MAX_VALUE; // It runs no application code, and its calls have timeouts.
    }
    if (work instanceof Unit unit) {
      if (!unit.gtrid.isEmpty() && (unit.isEnding() || !unit.isDemarcatedByJta())) {
        return unit.deadline.timeRemaining(NANOSECONDS) + commitTimeout.toNanos();
      }
      if (unit.isSuspended() && !unit.owner.isAlive()) {
        return 0;
      }
    }
    return grace.timeRemaining(NANOSECONDS);
  }
}
