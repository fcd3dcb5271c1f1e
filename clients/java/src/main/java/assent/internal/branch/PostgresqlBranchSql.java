package assent.internal.branch;

import assent.BranchCause;
import assent.internal.generated.ErrorTable.Phase;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * PostgreSQL. The driver sends BEGIN with the first statement, which is normally the tag.
 *
 * <p>PostgreSQL would prepare a new, empty transaction if the branch's own had ended. A marker that
 * ends with the transaction detects that. It is set with the tag. Older servers have no tag: then
 * it is set before the first call that could end the transaction unseen, or else with PREPARE.
 */
final class PostgresqlBranchSql extends BranchSql {
  private final List<String> unsent = new ArrayList<>(); // The steps that begin the branch.
  private String identity; // Of a promoted transaction.
  private boolean poolAutoCommit;
  private boolean marked;
  private boolean trapped;
  private boolean trapInSavepoint; // A rollback to that savepoint may have removed it.
  private boolean seenOpen;
  private boolean markPending; // The session's mark lasts only if this transaction is prepared.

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
  String queryConnectionId() throws SQLException {
    return run("SELECT pg_backend_pid()");
  }

  @Override
  void begin() throws SQLException {
    if (steps.getSerializable() && lease.connection().isReadOnly()) {
      throw new SQLException("a serializable branch writes a row, but the connection is read-only: "
          + "use a writable one, or AssentClient.snapshot");
    }
    setAutoCommit(false);
    unsent.addAll(steps.getBeginInsideList());
    if (!steps.getMarker().isEmpty()) {
      unsent.add(steps.getMarker());
    }
    unsent.addAll(statements.getTagList());
    if (steps.getSerializable() || statements.getTagCount() > 0 || session.isExposed()
        || !afterBegin.isEmpty()) {
      try {
        mark(false);
      } catch (SQLException e) {
        lease.discard(); // Its transaction has begun.
        throw e;
      }
    }
  }

  @Override
  void leaveAutoCommit(boolean inXa) throws SQLException {
    setAutoCommit(false);
  }

  @Override
  void promote() throws SQLException {
    markPending = checkAndMark();
    identity = query(String.join("; ", steps.getPromoteList())).last();
    if (identity.isEmpty()) {
      throw new SQLException("the steps of the promotion did not identify the transaction");
    }
    statements = Placeholders.fill(statements, identity);
    steps = statements.getSteps();
    marked = true;
    seenOpen = true;
  }

  @Override
  boolean isKeptReadOnly() throws SQLException {
    // After a query, the transaction can no longer be made writable.
    return run("SELECT (current_setting('transaction_read_only')::boolean "
        + "AND txid_current_if_assigned() IS NULL)::int").equals("1");
  }

  @Override
  void mark(boolean inSavepoint) throws SQLException {
    boolean trap = lease.isExposed() && !trapped && !steps.getCommitTrap().isEmpty();
    if (trap) {
      unsent.add(steps.getCommitTrap());
    }
    if (!unsent.isEmpty()) {
      String text = combine(takeUnsent());
      if (marked || afterBegin.isEmpty()) {
        run(text);
      } else {
        runWithAfterBegin(text);
      }
      marked = true;
      trapped |= trap;
      trapInSavepoint |= trap && inSavepoint;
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
      throw new SQLException("the Assent transaction was ended on this connection", "25000");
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
      prepareAndVote(sql);
      return;
    }
    if (marked) {
      sql.add(steps.getMarkerCheck());
    }
    sql.addAll(statements.getPrepareList());
    runAll(sql);
  }

  private void prepareAndVote(List<String> before) throws SQLException {
    List<String> sql = new ArrayList<>(statements.getPrepareList());
    boolean withPosition = readsPosition();
    if (withPosition) {
      sql.add(steps.getPosition());
    }
    Answer answer;
    try {
      answer = runChecked(before, sql, steps.getPrepareCheckPlan());
    } catch (SQLException e) {
      if (withPosition) { // The driver hides which statement failed. It must not abort each branch.
        session.dropEvidence();
      }
      throw e;
    }
    boolean hasMark = takeToken(answer.first());
    verifiable = voteToken != null;
    if (!hasMark || withPosition && !takePosition(answer.last())) {
      loseMark();
    } else if (markPending) {
      session.noteMarked();
    }
    if (!verifiable) {
      session.dropEvidence();
    }
    if (answer.warned()) { // The wait for a synchronous standby may have been cancelled.
      voteToken = null;
    }
  }

  /** Runs BranchStatements.one_phase_check. */
  void checkForOnePhase() throws SQLException {
    if (!takeToken(runChecked(beforeEnd(), List.of(statements.getOnePhaseCheck()),
        steps.getOnePhaseCheckPlan()).first())) {
      loseMark();
    }
  }

  /** The first statement of {@code sql} is the check, which returns the mark and the token. */
  private Answer runChecked(List<String> before, List<String> sql, String plan)
      throws SQLException {
    before.add(session.mayVote() && lease.driver().allowsSqlPlans()
        ? session.plans().sqlFor(sql.get(0), expand(plan), identity == null ? gid : identity)
        : sql.get(0));
    before.addAll(sql.subList(1, sql.size()));
    try {
      return query(String.join("; ", before));
    } catch (SQLException e) {
      if (!session.plans().noteMiss(e)) {
        throw e;
      }
      return query(CheckPlans.UNDO + "; " + String.join("; ", sql));
    }
  }

  /** The statements that go before the final check. None returns rows. */
  private List<String> beforeEnd() throws SQLException {
    checkStillOpen();
    List<String> sql = takeUnsent();
    if (trapped) {
      sql.add(trapInSavepoint ? FallbackSteps.RELEASE_ANY_TRAP : steps.getReleaseTrap());
      trapped = false;
    }
    return sql;
  }

  /** Takes the result of the check. Returns whether the session has its mark. */
  private boolean takeToken(String value) {
    String token = session.tokenOf(value);
    voteToken = token == null || token.isEmpty() ? null : token;
    return token != null;
  }

  private void loseMark() {
    if (session.isMarked()) {
      session.loseMark(false);
    }
  }

  @Override
  BranchCause prepareFailed(Exception error) {
    escaped |= wasEnded(error) || markCheckFailed(error);
    seenOpen = false; // A failed PREPARE ends the transaction.
    marked = false;
    BranchCause cause = causeOf(Phase.PREPARE, error);
    if (prepareSent) {
      abandon(); // Frees the session of a failed transaction; prepared work is unaffected.
    }
    return cause;
  }

  private boolean wasEnded(Exception error) {
    return hasToken(error, steps.getEndedToken());
  }

  @Override
  boolean abandon() {
    if (isStillOpen() && marked) {
      escaped = wasEnded(attempt(steps.getMarkerCheck()));
    }
    seenOpen = false;
    marked = false; // A second call must not mistake this rollback for the application's.
    return lease.driver().isIdle()
        || attempt(String.join("; ", statements.getAbandonList())) == null;
  }

  @Override
  void finish(List<String> sql) throws SQLException {
    setAutoCommit(true);
    runAll(sql);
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
    run(combine(sql));
  }

  @Override
  boolean combines() {
    return !lease.driver().usesAutosave();
  }

  @Override
  String combine(List<String> sql) {
    return String.join("; ", sql);
  }
}
