package assent;

import assent.internal.values.Checks;
import java.time.Duration;

/**
 * A request for a named lock.
 *
 * @param maxWait at most an hour; zero to fail immediately if the lock is held
 * @param label describes the holder to waiters and operators
 */
public record LockRequest(String name, boolean shared, Duration maxWait, String label) {
  /** Checks the values. */
  public LockRequest {
    Checks.text("lock name", name, 1, 256);
    Checks.duration("maxWait", maxWait, Duration.ZERO, Duration.ofHours(1));
    Checks.text("label", label, 0, 128);
  }

  public static LockRequest exclusive(String name, Duration maxWait) {
    return new LockRequest(name, false, maxWait, "");
  }

  public static LockRequest shared(String name, Duration maxWait) {
    return new LockRequest(name, true, maxWait, "");
  }
}
