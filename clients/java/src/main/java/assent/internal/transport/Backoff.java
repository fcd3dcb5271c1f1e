package assent.internal.transport;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.grpc.Deadline;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/** Pauses between attempts. They double from 10 ms, with jitter. */
public final class Backoff {
  private final long maxNanos;
  private long nextNanos = MILLISECONDS.toNanos(10);

  public Backoff(Duration max) {
    maxNanos = max.toNanos();
  }

  /**
   * Pauses, unless no time would be left afterwards. The thread's interrupt status is kept.
   *
   * @return whether to make another attempt
   */
  public boolean pause(Duration atLeast, Deadline giveUp, boolean interruptible) {
    long nanos = ThreadLocalRandom.current().nextLong(nextNanos / 2, nextNanos);
    nextNanos = Math.min(2 * nextNanos, maxNanos);
    Deadline end = Deadline.after(Math.max(nanos, atLeast.toNanos()), NANOSECONDS);
    if (!end.isBefore(giveUp)) {
      return false;
    }
    boolean interrupted = Thread.interrupted();
    while (!end.isExpired() && !(interrupted && interruptible)) {
      LockSupport.parkNanos(end.timeRemaining(NANOSECONDS));
      interrupted |= Thread.interrupted();
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return !(interrupted && interruptible);
  }
}
