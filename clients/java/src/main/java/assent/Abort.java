package assent;

import assent.internal.generated.ErrorTable;
import java.io.Serializable;

/**
 * The details of an abort.
 *
 * @param resource the resource that caused it, or empty
 * @param databaseCode the SQLSTATE, "errno/SQLSTATE" on MariaDB and MySQL, or empty
 */
public record Abort(AbortCause cause, String resource, BranchCause branchCause,
    String databaseCode, String message) implements Serializable {

  /** An abort that no branch caused. */
  public Abort(AbortCause cause, String message) {
    this(cause, "", BranchCause.UNSPECIFIED, "", message);
  }

  /** The SQLSTATE of the database error, or an empty string. */
  public String sqlState() {
    String code = databaseCode.substring(databaseCode.lastIndexOf('/') + 1);
    return code.length() == 5 ? code : "";
  }

  /** Whether the cause is transient, so that a retry in a new transaction may succeed. */
  public boolean retryable() {
    return switch (cause) {
      case BRANCH_LOST -> branchCause == BranchCause.UNSPECIFIED || transientInBranch();
      case BRANCH_VOTED_NO -> transientInBranch();
      case UNSPECIFIED, CLIENT_ROLLBACK, KEY_CONFLICT, SELF_DEADLOCK -> false;
      case DEADLINE_PASSED, PREPARE_TIMEOUT, AGENT_UNREACHABLE, PRESUMED, LOG_REFUSED,
          CLIENT_GONE, DEADLOCK, JOIN_UNFINISHED -> true;
    };
  }

  private boolean transientInBranch() {
    return ErrorTable.isRetryable(branchCause.name());
  }

  @Override
  public String toString() {
    return cause + (resource.isEmpty() ? "" : " resource=" + resource)
        + (branchCause == BranchCause.UNSPECIFIED ? "" : " branch_cause=" + branchCause)
        + (databaseCode.isEmpty() ? "" : " code=" + databaseCode)
        + (message.isEmpty() ? "" : ": " + message);
  }
}
