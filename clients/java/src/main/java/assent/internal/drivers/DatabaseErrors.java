package assent.internal.drivers;

import assent.Abort;
import assent.AbortCause;
import assent.AbortedException;
import assent.BranchCause;
import assent.internal.values.Causes;
import java.sql.SQLException;
import java.util.Objects;
import java.util.stream.Stream;

/** Classifies the errors of JDBC drivers, also when a framework has wrapped them. */
public final class DatabaseErrors {
  /** In the errors of BranchStatements.check_primary and check_writable. */
  private static final String NOT_PRIMARY = "assent: the server is not the primary";
  /** A serializable branch has found no commit order guard. */
  private static final String GUARD_MISSING = "assent_guard_missing";

  private DatabaseErrors() {}

  public static BranchCause classify(Throwable error) {
    if (Causes.mention(error, NOT_PRIMARY)) {
      return BranchCause.NOT_PRIMARY;
    }
    if (Causes.mention(error, GUARD_MISSING)) {
      return BranchCause.SERIALIZATION;
    }
    return sqlErrors(error).map(DatabaseErrors::byCode)
        .filter(cause -> cause != BranchCause.STATEMENT_FAILED).findFirst()
        .orElse(BranchCause.STATEMENT_FAILED);
  }

  private static BranchCause byCode(SQLException error) {
    return switch (error.getErrorCode()) {
      case 1020, 1412 -> BranchCause.SERIALIZATION;
      case 1205, 3572 -> BranchCause.LOCK_TIMEOUT;
      case 1213, 1614 -> BranchCause.DEADLOCK;
      case 1792 -> BranchCause.READ_ONLY_VIOLATION;
      case 1836 -> BranchCause.NOT_PRIMARY;
      case 1290 -> Causes.mention(error, "read-only") ? BranchCause.NOT_PRIMARY
          : BranchCause.STATEMENT_FAILED;
      case 1053, 1927, 2006, 2013, 4031 -> BranchCause.CONNECTION_LOST;
      default -> byState(Objects.toString(error.getSQLState(), ""));
    };
  }

  private static BranchCause byState(String state) {
    return switch (state) {
      case "40001" -> BranchCause.SERIALIZATION;
      case "40P01" -> BranchCause.DEADLOCK;
      case "55P03" -> BranchCause.LOCK_TIMEOUT;
      case "53200" -> BranchCause.PREPARED_LIMIT;
      case "25006" -> BranchCause.READ_ONLY_VIOLATION;
      case "57P03", "53300" -> BranchCause.UNAVAILABLE;
      case "57P01", "57P02", "08000", "08001", "08003", "08004", "08006", "08007", "08S01", "25S03",
          "25P03" -> BranchCause.CONNECTION_LOST;
      default -> BranchCause.STATEMENT_FAILED;
    };
  }

  public static boolean isConflict(BranchCause cause) {
    return cause == BranchCause.SERIALIZATION || cause == BranchCause.DEADLOCK
        || cause == BranchCause.LOCK_TIMEOUT;
  }

  /** Whether the server has cancelled the statement. */
  public static boolean wasCancelled(Throwable error) {
    return hasState(error, "57014") || hasState(error, "70100");
  }

  public static boolean hasState(Throwable error, String state) {
    return sqlErrors(error).anyMatch(one -> state.equals(one.getSQLState()));
  }

  private static Stream<SQLException> sqlErrors(Throwable error) {
    return Causes.of(error).filter(SQLException.class::isInstance).map(SQLException.class::cast);
  }

  /** Why a branch can't commit; {@code error} may be null. */
  public static AbortedException failure(String resource, String what, BranchCause cause,
      Throwable error) {
    String code = sqlErrors(error).filter(one -> one.getSQLState() != null).findFirst()
        .map(one -> (one.getErrorCode() > 0 ? one.getErrorCode() + "/" : "") + one.getSQLState())
        .orElse("");
    String message = error == null ? what
        : what + ": " + Objects.toString(error.getMessage(), error.getClass().getName());
    return new AbortedException("",
        new Abort(AbortCause.BRANCH_VOTED_NO, resource, cause, code, message), error);
  }
}
