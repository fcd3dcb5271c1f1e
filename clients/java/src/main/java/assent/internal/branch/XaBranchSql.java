package assent.internal.branch;

import assent.BranchCause;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.generated.ErrorTable.Condition;
import assent.internal.generated.ErrorTable.Phase;
import java.sql.SQLException;
import java.util.List;

/**
 * MariaDB and MySQL. The server applies the session's isolation level to an XA branch, and refuses
 * COMMIT, ROLLBACK and DDL inside it. A demoted server still executes XA statements, which the new
 * primary never sees, so each is preceded by check_primary.
 */
final class XaBranchSql extends BranchSql {
  private boolean autoCommitSuspended;

  XaBranchSql(Lease lease) {
    super(lease);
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
      try {
        run(begin.get(i));
      } catch (SQLException e) {
        if (i > 0) { // An earlier statement has started the branch, or has set its level.
          lease.discard();
        }
        if (DatabaseErrors.has(Condition.IN_TRANSACTION, Phase.STATEMENT, e)) {
          throw new SQLException(IN_TRANSACTION, "25001", e);
        }
        throw e;
      }
    }
    if (lease.driver().reconnectsInAutoCommit()) {
      suspendAutoCommit();
    }
  }

  /** Only after XA START has succeeded: restoring the mode would commit a local transaction. */
  private void suspendAutoCommit() throws SQLException {
    try {
      if (lease.connection().getAutoCommit()) {
        lease.connection().setAutoCommit(false);
        autoCommitSuspended = true;
      }
    } catch (SQLException e) {
      lease.discard();
      throw e;
    }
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
    if (!session.isIdentified(lease.driver().handshakeId())) {
      throw new SQLException("the driver has reconnected, which has ended the branch", "08003");
    }
  }

  @Override
  void prepare() throws SQLException {
    checkStillOpen();
    List<String> prepare = statements.getPrepareList();
    if (!statements.getMark().isEmpty()) { // One statement, which contains all checks.
      prepareSent = true;
      runAll(prepare);
      voteToken = "";
      return;
    }
    runAll(prepare.subList(0, prepare.size() - 1));
    checkPrimary();
    prepareSent = true;
    run(prepare.get(prepare.size() - 1));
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
    // Whatever has removed the mark unseen would abort every transaction.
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
}
