package assent.internal.drivers;

import assent.Abort;
import assent.AbortCause;
import assent.AbortedException;
import assent.BranchCause;
import assent.internal.generated.ErrorTable;
import assent.internal.generated.ErrorTable.Condition;
import assent.internal.generated.ErrorTable.Phase;
import assent.internal.values.Causes;
import java.sql.SQLException;
import java.util.Objects;
import java.util.stream.Stream;

/** Classifies the errors of JDBC drivers, also when a framework has wrapped them. */
public final class DatabaseErrors {
  private DatabaseErrors() {}

  public static BranchCause classify(Phase phase, Throwable error) {
    return sqlErrors(error)
        .map(one -> BranchCause.valueOf(ErrorTable.causeOf(phase, code(one), one.getMessage())))
        .filter(cause -> cause != BranchCause.STATEMENT_FAILED).findFirst()
        .orElse(BranchCause.STATEMENT_FAILED);
  }

  /** Whether it has a code, and the driver has not appended the loss of the connection to it. */
  public static boolean isConclusive(Throwable error) {
    return sqlErrors(error).findAny().isPresent() && sqlErrors(error).noneMatch(
        one -> classify(Phase.STATEMENT, one.getNextException()) == BranchCause.CONNECTION_LOST);
  }

  public static boolean has(Condition condition, Phase phase, Throwable error) {
    return sqlErrors(error)
        .anyMatch(one -> ErrorTable.has(condition, phase, code(one), one.getMessage()));
  }

  /** In the format of Abort.databaseCode. */
  public static String code(SQLException error) {
    String state = Objects.toString(error.getSQLState(), "");
    return error.getErrorCode() <= 0 ? state
        : error.getErrorCode() + (state.isEmpty() ? "" : "/" + state);
  }

  /** Whether a check of BranchSteps has failed. A driver may quote its token in any other error. */
  public static boolean hasToken(Throwable error, String token) {
    return !token.isEmpty() && Causes.mention(error, token)
        && (hasState(error, "22P02") || hasState(error, "45000"));
  }

  /** Whether finishing a prepared branch failed because it had already ended. */
  public static boolean branchVanished(Throwable error) {
    return has(Condition.BRANCH_MISSING, Phase.FINISH, error)
        || has(Condition.PREPARED_ROLLED_BACK, Phase.FINISH, error);
  }

  public static boolean isConflict(BranchCause cause) {
    return cause == BranchCause.SERIALIZATION || cause == BranchCause.DEADLOCK
        || cause == BranchCause.LOCK_TIMEOUT;
  }

  /** Whether the server has cancelled the statement. */
  public static boolean wasCancelled(Throwable error) {
    return has(Condition.CANCELLED, Phase.STATEMENT, error);
  }

  public static boolean hasState(Throwable error, String state) {
    return sqlErrors(error).anyMatch(one -> state.equals(one.getSQLState()));
  }

  /** The drivers give each database error a code. An error without a code has another source. */
  private static Stream<SQLException> sqlErrors(Throwable error) {
    return Causes.of(error).filter(SQLException.class::isInstance).map(SQLException.class::cast)
        .filter(one -> !code(one).isEmpty());
  }

  /** Why a branch can't commit; {@code error} may be null. */
  public static AbortedException failure(String resource, String what, BranchCause cause,
      Throwable error) {
    String code = sqlErrors(error).findFirst().map(DatabaseErrors::code).orElse("");
    String message = error == null ? what
        : what + ": " + Objects.toString(error.getMessage(), error.getClass().getName());
    return new AbortedException("",
        new Abort(AbortCause.BRANCH_VOTED_NO, resource, cause, code, message), error);
  }
}
