package assent.internal.transport;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.grpc.Deadline;
import java.time.Duration;

/** Converts between durations and gRPC's deadlines, which use the monotonic clock. */
public final class Deadlines {
  private Deadlines() {}

  public static Deadline after(Duration duration) {
    return Deadline.after(duration.toNanos(), NANOSECONDS);
  }

  /** Never negative. */
  public static Duration left(Deadline deadline) {
    return Duration.ofNanos(Math.max(deadline.timeRemaining(NANOSECONDS), 0));
  }

  /** Rounds up, because the API gives 0 a special meaning. */
  public static int millis(Duration duration) {
    return Math.toIntExact(duration.plusNanos(999_999).toMillis());
  }
}
