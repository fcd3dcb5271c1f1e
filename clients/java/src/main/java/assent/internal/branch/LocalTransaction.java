package assent.internal.branch;

import static java.nio.charset.StandardCharsets.UTF_8;

import assent.AbortedException;
import assent.OutcomeUnknownException;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.generated.ErrorTable.Condition;
import assent.internal.generated.ErrorTable.Phase;
import assent.internal.transport.Background;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.util.HexFormat;

/** A database's own transaction, until it ends or is promoted (docs/internals/promotion.md). */
final class LocalTransaction {
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final int FORMAT_ID = 1095978572;

  private final BranchSql sql;
  private final Lease lease;
  private final String name;
  private final String xid; // Null unless it is an XA transaction.

  LocalTransaction(BranchSql sql) {
    this.sql = sql;
    this.lease = sql.lease;
    if (lease.driver().usesXa()) {
      byte[] bits = new byte[16];
      RANDOM.nextBytes(bits);
      name = HexFormat.of().formatHex(bits);
      xid = "'" + name + "',X'" + HexFormat.of().formatHex(resource().getBytes(UTF_8)) + "',"
          + FORMAT_ID;
    } else {
      name = "";
      xid = null;
    }
  }

  private String resource() {
    return lease.source().resource();
  }

  /** For AppHeld.local_name. */
  String name() {
    return name;
  }

  void begin() throws SQLException {
    if (xid != null) {
      sql.start("XA START " + xid);
    }
    sql.leaveAutoCommit();
  }

  /**
   * Returns the error if the database has rolled back instead, and otherwise null.
   *
   * @throws OutcomeUnknownException if it may have committed
   */
  AbortedException commit() {
    boolean sent = false;
    try {
      sql.checkStillOpen();
      if (xid != null && sql.session.isMariadb(lease.driver())) { // One round trip.
        sent = true;
        sql.run("BEGIN NOT ATOMIC XA END " + xid + "; XA COMMIT " + xid + " ONE PHASE; END");
      } else if (xid != null) {
        sql.run("XA END " + xid);
        sent = true;
        sql.run("XA COMMIT " + xid + " ONE PHASE");
      } else if (lease.driver().hasFailedTransaction()) { // COMMIT would report success.
        throw new SQLException("a statement on the driver's connection has failed", "25P02");
      } else {
        sent = true;
        lease.connection().commit();
      }
      return null;
    } catch (SQLException | RuntimeException e) {
      // XA ROLLBACK succeeds only if the transaction has not committed.
      if (sent && !DatabaseErrors.has(Condition.COMMIT_REJECTED, Phase.COMMIT, e)
          && !(xid != null && rollBack())) {
        lease.discard();
        throw new OutcomeUnknownException(resource() + ": the COMMIT of a local transaction failed "
            + "and may have had its effect: " + e.getMessage() + ". Check the data before you "
            + "repeat the work", "", e);
      }
      if (!sent && !rollBack()) {
        lease.discard();
      }
      return DatabaseErrors.failure(resource(), "COMMIT failed on its connection",
          sql.causeOf(Phase.COMMIT, e), e);
    }
  }

  /** Returns whether the connection is clean. */
  boolean rollBack() {
    try {
      sql.checkStillOpen();
      if (xid == null) {
        lease.connection().rollback();
      } else {
        sql.attempt("XA END " + xid); // It fails in a deadlock victim.
        sql.run("XA ROLLBACK " + xid);
      }
      return true;
    } catch (SQLException | RuntimeException e) {
      Background.LOG.log(System.Logger.Level.DEBUG, resource() + ": ROLLBACK failed", e);
      return false;
    }
  }
}
