package assent.internal.branch;

import assent.BranchCause;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.generated.ErrorTable.Condition;
import assent.internal.generated.ErrorTable.Phase;
import assent.internal.transport.Background;
import java.sql.SQLException;
import java.util.List;

/**
 * MariaDB and MySQL. The server applies the session's isolation level to an XA branch, and refuses
 * COMMIT, ROLLBACK and DDL inside it. A demoted server still executes XA statements, which the new
 * primary never sees, so each is preceded by check_primary.
 */
final class XaBranchSql extends BranchSql {
  private static final int NO_SUCH_TABLE = 1146;
  private static final int TABLE_ACCESS_DENIED = 1142;

  private final long handshakeId;
  private boolean autoCommitSuspended;

  XaBranchSql(Lease lease) {
    super(lease);
    handshakeId = lease.driver().handshakeId();
  }

  @Override
  void take(boolean fresh) {}

  @Override
  String queryConnectionId() throws SQLException {
    return run("SELECT CONNECTION_ID() + 0");
  }

  @Override
  void begin() throws SQLException {
    List<String> begin = statements.getBeginList();
    for (int i = 0; i < begin.size(); i++) {
      boolean combined = i == begin.size() - 1 && !afterBegin.isEmpty();
      try {
        start(begin.get(i), combined);
      } catch (SQLException e) {
        if (i > 0 || combined) { // A statement may have started the branch, or have set its level.
          lease.discard();
        }
        throw e;
      }
    }
    leaveAutoCommit(true);
  }

  /** Only after XA START has succeeded: restoring the mode would commit a local transaction. */
  @Override
  void leaveAutoCommit(boolean inXa) throws SQLException {
    try {
      if (!(inXa && lease.driver().allowsXaInAutoCommit()) && lease.connection().getAutoCommit()) {
        lease.connection().setAutoCommit(false);
        autoCommitSuspended = true;
      }
    } catch (SQLException e) {
      lease.discard();
      throw e;
    }
  }

  @Override
  void promote() throws SQLException {
    if (checkAndMark()) {
      session.noteMarked();
    }
    try {
      runAll(steps.getPromoteList());
    } catch (SQLException e) {
      if (e.getErrorCode() != NO_SUCH_TABLE && e.getErrorCode() != TABLE_ACCESS_DENIED) {
        throw e;
      }
      throw new SQLException(e.getMessage() + ": run `assentctl doctor`, and give the "
          + "application's user INSERT on the table assent_names", e.getSQLState(),
          e.getErrorCode(), e);
    }
  }

  /** The name of the variable depends on the server's version. */
  @Override
  boolean isKeptReadOnly() throws SQLException {
    return !run("SHOW SESSION VARIABLES WHERE Variable_name IN ('tx_read_only', "
        + "'transaction_read_only') AND Value = 'ON'").isEmpty();
  }

  @Override
  void giveBack() throws SQLException {
    if (autoCommitSuspended) {
      lease.connection().setAutoCommit(true);
    }
  }

  /** A driver with failover reconnects, even in calls that report no error. */
  @Override
  void checkStillOpen() throws SQLException {
    if (lease.driver().handshakeId() != handshakeId) {
      throw new SQLException("the driver has reconnected, which has ended the branch", "08003");
    }
  }

  @Override
  void prepare() throws SQLException {
    checkStillOpen();
    List<String> prepare = statements.getPrepareList();
    boolean hasMark = !statements.getMark().isEmpty();
    runAll(prepare.subList(0, prepare.size() - 1));
    if (!hasMark) { // Otherwise `prepare` contains this check.
      checkPrimary();
    }
    prepareSent = true;
    run(prepare.getLast());
    verifiable = hasMark;
    // MariaDB's single statement checks the mark. On MySQL only the position's query does.
    if (hasMark && (readsPosition() ? readPosition() : prepare.size() == 1)) {
      voteToken = "";
    }
  }

  /** Returns whether the session has shown its mark. The branch is prepared in any case. */
  private boolean readPosition() {
    try {
      if (takePosition(run(steps.getPosition()))) {
        return true;
      }
      session.reset();
    } catch (SQLException | RuntimeException e) {
      Background.LOG.log(System.Logger.Level.INFO, lease.source().resource() + ": the agent votes "
          + "for branch " + gid + ", because its position could not be read: " + e);
    }
    return false;
  }

  @Override
  BranchCause prepareFailed(Exception error) {
    if (!markCheckFailed(error)) {
      return causeOf(Phase.PREPARE, error);
    }
    prepareSent = false; // It failed before XA END: a demotion, or another session.
    escaped = DatabaseErrors.has(Condition.BRANCH_LEFT, Phase.STATEMENT,
        attempt(statements.getAbandon(0)));
    Exception demotion = attempt(statements.getCheckPrimary());
    // An undetected removal of the mark would otherwise abort every transaction.
    session.loseMark(demotion == null);
    session.reset();
    return demotion == null ? BranchCause.CONNECTION_LOST : causeOf(Phase.PREPARE, demotion);
  }

  @Override
  boolean abandon() {
    Exception last = null; // XA END fails in a deadlock victim, and XA ROLLBACK then succeeds.
    for (String sql : statements.getAbandonList()) {
      last = attempt(sql);
    }
    return last == null;
  }

  @Override
  void finish(List<String> sql) throws SQLException {
    runAll(sql);
  }

  private void checkPrimary() throws SQLException {
    if (!statements.getCheckPrimary().isEmpty()) {
      run(statements.getCheckPrimary());
    }
  }

  @Override
  void runAll(List<String> sql) throws SQLException {
    for (String one : sql) {
      run(one);
    }
  }

  @Override
  boolean combines() throws SQLException {
    return lease.driver().usesXa() && session.isMariadb(lease.driver());
  }

  @Override
  String combine(List<String> sql) {
    return "BEGIN NOT ATOMIC " + String.join("; ", sql) + "; END";
  }
}
