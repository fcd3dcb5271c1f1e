package assent;

import assent.internal.values.Checks;
import java.time.Duration;
import java.util.Map;

/**
 * The timeout of one attempt at a coordinator, and how long each kind of call is retried while its
 * server is unreachable or at a limit. Commit may take 10 s to prepare and 5 s to apply.
 */
public record Timeouts(Duration attempt, Duration begin, Duration work, Duration commit,
    Duration rollback) {

  public static final Timeouts DEFAULT = new Timeouts(Duration.ofSeconds(20),
      Duration.ofSeconds(10), Duration.ofSeconds(5), Duration.ofSeconds(30), Duration.ofSeconds(5));

  /** Each must be from 1 ms to one day. */
  public Timeouts {
    Map.of("attempt", attempt, "begin", begin, "work", work, "commit", commit, "rollback", rollback)
        .forEach((name, value) ->
            Checks.duration(name + " timeout", value, Duration.ofMillis(1), Duration.ofDays(1)));
  }
}
