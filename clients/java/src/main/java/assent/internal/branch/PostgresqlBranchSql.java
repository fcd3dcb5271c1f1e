package assent.internal.branch;

import assent.BranchCause;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.values.Causes;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * PostgreSQL. The driver sends BEGIN with the first statement, which is normally the tag.
 *
 * <p>PostgreSQL would prepare a new, empty transaction if the branch's own had ended. A marker that
 * ends with the transaction detects that. It is set with the tag. Older servers have no tag: then
 * it is set before the first call that could end the transaction unseen, or else with PREPARE.
 */
final class PostgresqlBranchSql extends BranchSql {
  private static final Pattern BEGIN =
      Pattern.compile("BEGIN( ISOLATION LEVEL \\w+)?(?:; (.*))?", Pattern.DOTALL);
  private static final String ENDED = "the Assent transaction was ended on this connection";
  static final String REFUSED = "COMMIT is not allowed in an Assent transaction";
  /** SET LOCAL takes no snapshot, so the application can still send SET TRANSACTION. */
  private static final String MARKER = "SET LOCAL assent.enlisted = 'on'";
  private static final String CHECK = "SELECT (CASE WHEN current_setting('assent.enlisted', true) "
      + "= 'on' THEN '0' ELSE '" + ENDED + "' END)::int";
  /** COMMIT evaluates a cursor WITH HOLD, and rolls back if that fails. */
  private static final String COMMIT_TRAP = "DECLARE assent_guard CURSOR WITH HOLD FOR "
      + "SELECT (CASE WHEN random() < 2 THEN '" + REFUSED + "' END)::int";

  private final List<String> unsent = new ArrayList<>(); // The rest of BranchStatements.begin.
  private boolean poolAutoCommit;
  private boolean marked;
  private boolean trapped;
  private boolean seenOpen;

  PostgresqlBranchSql(Lease lease) {
    super(lease);
  }

  @Override
  void take(boolean fresh) throws SQLException {
    // A pool without autocommit leaves the transaction of its own SQL open. A rollback would undo
    // its settings, and a commit is harmless unless an earlier borrower has left changes.
    if (fresh && !lease.driver().isIdle()) {
      if (!run("SELECT txid_current_if_assigned()").isEmpty()) {
        lease.discard();
        throw new SQLException("the pool has lent it with uncommitted changes: let the pool roll "
            + "back returned connections, and commit its own SQL", "25001");
      }
      lease.connection().commit();
    }
    poolAutoCommit = lease.connection().getAutoCommit();
    setAutoCommit(true);
  }

  @Override
  String queryConnectionId() {
    return Long.toString(lease.driver().handshakeId());
  }

  @Override
  boolean tiesPrepared() {
    return false;
  }

  @Override
  void begin(boolean serializable) throws SQLException {
    Matcher begin = BEGIN.matcher(String.join("; ", statements.getBeginList()));
    if (!begin.matches()) {
      throw new SQLException("unknown statement " + statements.getBeginList()
          + ": upgrade this library");
    }
    if (serializable && lease.connection().isReadOnly()) {
      throw new SQLException("a serializable branch writes a row, but the connection is read-only: "
          + "use a writable one, or AssentClient.snapshot");
    }
    setAutoCommit(false);
    if (begin.group(1) != null) {
      unsent.add("SET TRANSACTION" + begin.group(1));
    }
    if (begin.group(2) != null) {
      unsent.add(begin.group(2));
    }
    unsent.addAll(statements.getTagList());
    if (begin.group(1) != null || statements.getTagCount() > 0 || session.isExposed()) {
      try {
        mark();
      } catch (SQLException e) {
        lease.discard(); // Its transaction has begun.
        throw e;
      }
    }
  }

  @Override
  void mark() throws SQLException {
    boolean trap = lease.isExposed() && !trapped;
    if (!marked) {
      unsent.add(MARKER);
    }
    if (trap) {
      unsent.add(COMMIT_TRAP);
    }
    if (!unsent.isEmpty()) {
      runAll(takeUnsent());
      marked = true;
      trapped |= trap;
      seenOpen = true;
    }
  }

  private List<String> takeUnsent() {
    List<String> taken = new ArrayList<>(unsent);
    unsent.clear();
    return taken;
  }

  @Override
  void checkStillOpen() throws SQLException {
    if (!isStillOpen()) {
      throw new SQLException(ENDED, "25000");
    }
  }

  private boolean isStillOpen() {
    boolean open = !lease.driver().isIdle();
    escaped |= seenOpen && !open && !lease.driver().isClosed();
    seenOpen |= open;
    return !escaped;
  }

  @Override
  void prepare() throws SQLException {
    List<String> sql = beforeEnd();
    prepareSent = true;
    if (statements.getPrepareTells()) {
      vote(sql, statements.getPrepareList());
      return;
    }
    if (marked) {
      sql.add(CHECK);
    }
    sql.addAll(statements.getPrepareList());
    runAll(sql);
  }

  /** Runs BranchStatements.one_phase_check. */
  void checkForOnePhase() throws SQLException {
    vote(beforeEnd(), List.of(statements.getOnePhaseCheck()));
  }

  /** The first of the steps is the check, which returns the mark and the token. */
  private void vote(List<String> before, List<String> steps) throws SQLException {
    before.add(session.mayVote() ? session.plans().sqlFor(steps.get(0), gid) : steps.get(0));
    before.addAll(steps.subList(1, steps.size()));
    try {
      told(run(String.join("; ", before)));
    } catch (SQLException e) {
      if (!session.plans().noteMiss(e)) {
        throw e;
      }
      told(run(CheckPlans.UNDO + "; " + String.join("; ", steps)));
    }
  }

  /** The statements that go before the final check. None returns rows. */
  private List<String> beforeEnd() throws SQLException {
    checkStillOpen();
    List<String> sql = takeUnsent();
    if (trapped) {
      sql.add("CLOSE ALL"); // A rollback to a savepoint may have closed the trap.
      trapped = false;
    }
    return sql;
  }

  private void told(String value) {
    String prefix = session.mark() + " ";
    voteToken = prefix.length() > 1 && value.startsWith(prefix) ? value.substring(prefix.length())
        : null;
    if (voteToken == null && session.isMarked()) {
      session.loseMark(false);
    }
  }

  @Override
  BranchCause prepareFailed(Exception error) {
    escaped |= wasEnded(error) || markCheckFailed(error);
    seenOpen = false; // A failed PREPARE ends the transaction.
    marked = false;
    BranchCause cause = causeOf(error);
    if (prepareSent) {
      abandon(); // Frees the session of a failed transaction; it leaves alone what is prepared.
    }
    return cause;
  }

  private static boolean wasEnded(Exception error) {
    return Causes.mention(error, ENDED) && DatabaseErrors.hasState(error, "22P02");
  }

  @Override
  boolean abandon() {
    if (isStillOpen() && marked) {
      escaped = wasEnded(attempt(CHECK));
    }
    seenOpen = false;
    marked = false; // A second call must not take this rollback for the application's.
    return lease.driver().isIdle()
        || attempt(String.join("; ", statements.getAbandonList())) == null;
  }

  @Override
  void finish(String sql) throws SQLException {
    setAutoCommit(true);
    run(sql);
  }

  @Override
  void giveBack() throws SQLException {
    setAutoCommit(poolAutoCommit);
  }

  /** The driver would commit an open transaction. */
  private void setAutoCommit(boolean value) throws SQLException {
    if (!lease.driver().isIdle()) {
      throw new SQLException(IN_TRANSACTION, "25001");
    }
    lease.connection().setAutoCommit(value);
  }

  @Override
  void runAll(List<String> sql) throws SQLException {
    run(String.join("; ", sql));
  }
}
