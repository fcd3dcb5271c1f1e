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
  // After a crash, MariaDB with a binary log can recover an acknowledged one-phase XA commit as
  // prepared. There these templates insert a commit marker, and commit in two phases. MySQL
  // ignores the comments.
  static final String END =
      "/*M! BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1044, 1046, 1104, 1142, 1143, 1146, 1290,"
      + " 1665, 1792 XA END {xid}; "
      + "BEGIN IF @@log_bin AND @@sql_log_bin AND CONCAT(@@read_only) IN ('0', 'OFF') THEN "
      + "SET @assent_before = IFNULL(@assent_writes, 0), @assent_writes = (SELECT "
      + "SUM(variable_value) FROM information_schema.session_status WHERE variable_name IN "
      + "('HANDLER_WRITE', 'HANDLER_UPDATE', 'HANDLER_DELETE')); "
      + "IF @assent_writes <> @assent_before THEN "
      + "BEGIN DECLARE EXIT HANDLER FOR 1205 DO SLEEP(1); "
      + "BEGIN SET STATEMENT lock_wait_timeout = 0 FOR EXECUTE IMMEDIATE CONCAT('INSERT INTO "
      + "assent_names (name, gid) VALUES (''{name}'', ''local ', @@server_id, ' ', "
      + "CONNECTION_ID(), ' ', UNIX_TIMESTAMP(), ' ', UUID_SHORT() << 8 >> 32, ''')'); "
      + "SET @assent_writes = @assent_writes + 1; END; END; END IF; END IF; "
      + "*/ XA END {xid} /*M! ; END; END */";
  static final String COMMIT =
      "/*M! IF @@log_bin AND @@sql_log_bin THEN "
      + "BEGIN DECLARE EXIT HANDLER FOR 1399 DO 0; "
      + "BEGIN IF CONCAT(@@read_only) NOT IN ('0', 'OFF') THEN "
      + "XA COMMIT {xid}; END IF; END; END; "
      + "XA PREPARE {xid}; "
      + "BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION SIGNAL SQLSTATE '08007' SET MYSQL_ERRNO = "
      + "1180, MESSAGE_TEXT = 'assent: the commit was interrupted, and its outcome is unknown'; "
      + "BEGIN XA COMMIT {xid}; END; END; "
      + "ELSE */ XA COMMIT {xid} ONE PHASE /*M! ; END IF */";

  private static final SecureRandom RANDOM = new SecureRandom();
  private static final int FORMAT_ID = 1095978572;

  private final BranchSql sql;
  private final Lease lease;
  private final String name;
  private final String xid; // Null unless it is an XA transaction.

  LocalTransaction(BranchSql sql, boolean promotable) {
    this.sql = sql;
    this.lease = sql.lease;
    if (promotable && lease.driver().usesXa()) {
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

  boolean isPlain() {
    return xid == null && lease.driver().usesXa();
  }

  void begin() throws SQLException {
    if (xid != null) {
      sql.start("XA START " + xid, false);
    }
    sql.leaveAutoCommit(xid != null);
  }

  /**
   * Returns the error if the database has rolled back instead, and otherwise null.
   *
   * @throws OutcomeUnknownException if it may have committed, or may be prepared
   */
  AbortedException commit() {
    boolean ended = false;
    try {
      AbortedException failure = tryCommit();
      ended = true;
      return failure;
    } finally {
      if (!ended) { // The session may be prepared, and must not reach the pool.
        lease.discard();
      }
    }
  }

  private AbortedException tryCommit() {
    boolean sent = false;
    try {
      sql.checkStillOpen();
      if (xid != null && sql.session.isMariadb(lease.driver())) { // One round trip.
        sent = true;
        sql.run(bind("BEGIN NOT ATOMIC " + END + "; " + COMMIT + "; END"));
      } else if (xid != null) {
        sql.run(bind(END));
        sent = true;
        sql.run(bind(COMMIT));
      } else if (lease.driver().hasFailedTransaction()) { // COMMIT would report success.
        throw new SQLException("a statement on the driver's connection has failed", "25P02");
      } else {
        sent = true;
        lease.connection().commit();
      }
      return null;
    } catch (SQLException | RuntimeException e) {
      if (sent && !endsRolledBack(e)) {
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

  private String bind(String template) {
    return template.replace("{name}", name).replace("{xid}", xid);
  }

  /**
   * Unless XA ROLLBACK succeeds, it may be committed, or prepared for an agent to commit. After
   * XA PREPARE, a crash can also undo the rollback.
   */
  private boolean endsRolledBack(Exception commitError) {
    return xid != null
        ? rollBack() && !DatabaseErrors.has(Condition.COMMIT_INTERRUPTED, Phase.COMMIT, commitError)
        : DatabaseErrors.has(Condition.COMMIT_REJECTED, Phase.COMMIT, commitError)
            && (!isPlain() || rollBack()); // Restoring autocommit would commit the remaining work.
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
        sql.checkStillOpen(); // A driver may have replayed the transaction in another session.
      }
      return true;
    } catch (SQLException | RuntimeException e) {
      Background.LOG.log(System.Logger.Level.DEBUG, resource() + ": ROLLBACK failed", e);
      return false;
    }
  }
}
