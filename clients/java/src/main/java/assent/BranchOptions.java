package assent;

import assent.internal.values.Checks;
import java.time.Duration;

/**
 * The settings of a branch whose session an agent holds.
 *
 * @param readOnly enforced by the database; the branch needs no prepare or commit
 * @param lockTimeout how long a statement waits for a lock; zero for the agent's default
 */
public record BranchOptions(Isolation isolation, boolean readOnly, Duration lockTimeout) {
  public static final BranchOptions DEFAULT =
      new BranchOptions(Isolation.DEFAULT, false, Duration.ZERO);
  public static final BranchOptions READ_ONLY =
      new BranchOptions(Isolation.DEFAULT, true, Duration.ZERO);

  /** The isolation level within one database. */
  public enum Isolation { DEFAULT, READ_COMMITTED, REPEATABLE_READ, SERIALIZABLE }

  /** Checks the values. */
  public BranchOptions {
    Checks.present("isolation", isolation);
    Checks.duration("lockTimeout", lockTimeout, Duration.ZERO, Duration.ofDays(1));
  }
}
