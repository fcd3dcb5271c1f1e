package assent.internal.branch;

import assent.internal.drivers.DatabaseErrors;
import assent.internal.values.Causes;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/**
 * The checks before a vote that one PostgreSQL session has as prepared statements, which saves
 * planning them in every transaction. JDBC's own can't share a round trip with PREPARE TRANSACTION.
 */
final class CheckPlans {
  /** Undoes a check whose prepared statement was gone, as after DISCARD ALL or behind a pooler. */
  static final String UNDO = "ROLLBACK TO SAVEPOINT assent_check; RELEASE assent_check";
  private static final int MISSES_MAX = 3;
  private static final int PLANS_MAX = 8;

  private final Map<String, String> names = new HashMap<>(); // By text.
  private int misses;

  /** SQL with the effect and the result of the check. {@code identity} is the plan's $1. */
  String sqlFor(String check, String plan, String identity) {
    if (misses >= MISSES_MAX || names.size() >= PLANS_MAX || plan.isEmpty()) {
      return check;
    }
    String name = names.get(plan);
    String definition = "";
    if (name == null) {
      name = "assent_" + UUID.randomUUID().toString().replace("-", "");
      names.put(plan, name);
      definition = "PREPARE " + name + "(text) AS " + plan + "; ";
    }
    return "SAVEPOINT assent_check; " + definition + "EXECUTE " + name + "('" + identity
        + "'); RELEASE assent_check";
  }

  /** Whether the error shows that one of these statements is gone. If so, all are forgotten. */
  boolean noteMiss(SQLException error) {
    if (!DatabaseErrors.hasState(error, "26000")
        || names.values().stream().noneMatch(name -> Causes.mention(error, name))) {
      return false;
    }
    names.clear();
    misses++;
    return true;
  }
}
