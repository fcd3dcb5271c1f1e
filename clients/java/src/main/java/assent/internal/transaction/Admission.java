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
  /** A unit, a batch, or a body with its retries. */
  interface Activity {
    /** Whether the calling thread's further calls belong to it. */
    default boolean isOfThisThread() {
      return false;
    }

    /** Whether it can't end while the calling thread waits for it. */
    default boolean needsThisThread() {
      return false;
    }

    /** How much longer a closing client waits for it. The grace period counts from the close. */
    long nanosToWait(Deadline grace, Duration commitTimeout);
  }

  private record Body(Thread thread) implements Activity {
    @Override
    public boolean isOfThisThread() {
      return thread == Thread.currentThread();
    }

    @Override
    public boolean needsThisThread() {
      return isOfThisThread();
    }

    @Override
    public long nanosToWait(Deadline grace, Duration commitTimeout) {
      return grace.timeRemaining(NANOSECONDS);
    }
  }

  private final Set<Activity> running = new HashSet<>();
  private boolean closed;

  /** A thread with running work may retry, and make other calls, while the client drains. */
  synchronized void checkOpen() {
    if (closed && running.stream().noneMatch(Activity::isOfThisThread)) {
      throw new InvalidRequestException("the AssentClient is closed: create another");
    }
  }

  <T, E extends Exception> T inBody(Operation<T, E> body) throws E {
    Body activity = new Body(Thread.currentThread());
    boolean outermost = enter(activity);
    try {
      return body.run();
    } finally {
      if (outermost) {
        leave(activity);
      }
    }
  }

  /** False if it has entered before. */
  synchronized boolean enter(Activity work) {
    checkOpen();
    return running.add(work);
  }

  synchronized void leave(Activity work) {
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
    running.removeIf(Activity::needsThisThread);
    Deadline grace = Deadlines.after(commitTimeout);
    boolean interrupted = false;
    for (long left; (left = running.stream()
        .mapToLong(work -> work.nanosToWait(grace, commitTimeout)).max().orElse(0)) > 0;) {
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
}
