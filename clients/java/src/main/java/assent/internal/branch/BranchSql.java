package assent.internal.branch;

import assent.BranchCause;
import assent.InvalidRequestException;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.generated.ErrorTable.Condition;
import assent.internal.generated.ErrorTable.Phase;
import assent.internal.values.Dialect;
import assent.internal.values.Screening;
import assent.v1.Common.BranchStatements;
import assent.v1.Common.BranchSteps;
import assent.v1.TransactionServiceOuterClass.RegisteredBranch;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** The SQL steps of a branch in one kind of database. One thread calls it at a time. */
abstract sealed class BranchSql permits PostgresqlBranchSql, XaBranchSql {
  static final String IN_TRANSACTION =
      "the connection is already in a transaction: commit it or roll it back first";

  /** The first row of each result set of a text, and whether PostgreSQL warned. */
  record Answer(List<List<String>> rows, boolean warned) {
    /** The first value of the first result set; empty for NULL or no row. */
    String first() {
      return valueOf(rows.isEmpty() ? List.of() : rows.get(0));
    }

    String last() {
      return valueOf(lastRow());
    }

    List<String> lastRow() {
      return rows.isEmpty() ? List.of() : rows.getLast();
    }

    private static String valueOf(List<String> row) {
      return row.isEmpty() ? "" : Objects.toString(row.get(0), "");
    }
  }

  final Lease lease;
  final Session session;
  volatile String gid = "";
  /** They may be a template, whose texts {@link #query} expands. */
  BranchStatements statements = BranchStatements.getDefaultInstance();
  BranchSteps steps = BranchSteps.getDefaultInstance();
  /** Once it is set, the branch may be prepared. */
  volatile boolean prepareSent;
  /** Whether the session may keep the evidence of the agent's vote for this branch. */
  boolean verifiable;
  /** The session's part of the evidence. Null unless it may vote for this branch. */
  String voteToken;
  /** For Ticket.position. */
  String position = "";
  /** The application has ended the transaction on the connection, unseen by the guard. */
  volatile boolean escaped;
  /** Undoes the client's changes of session variables. Null if there are none. */
  volatile String restoreVariables;
  /** With {@link #combines}: the client's statements that follow those of {@link #begin}. */
  List<String> afterBegin = List.of();
  /** Null unless {@link #begin} has run them. */
  Answer answerOfBegin;
  private List<String> templateValues = List.of();
  private volatile Integer previousIsolation; // Null if it is unchanged.
  private volatile boolean madeReadOnly;

  BranchSql(Lease lease) {
    this.lease = lease;
    this.session = lease.session();
  }

  final void register(RegisteredBranch reply, boolean promotes) {
    String resource = lease.source().resource();
    boolean postgresql = lease.driver().isPostgresql();
    if (reply.getKind().equals("postgresql") != postgresql) {
      throw new InvalidRequestException(
          resource + " is a " + reply.getKind() + " resource, but its DataSource connects to "
          + "another kind of database: check the name given to AssentDataSource");
    }
    templateValues = Placeholders.valuesOf(reply);
    if (promotes && reply.getStatements().getSteps().getPromoteCount() == 0) {
      throw new InvalidRequestException(resource + ": the servers are too old to promote a local "
          + "transaction: upgrade the coordinators and agents");
    }
    statements = reply.getStatements();
    steps = statements.hasSteps() ? statements.getSteps()
        : FallbackSteps.of(statements, postgresql, reply.getGid(), session.mark());
    gid = reply.getGid();
    session.setNeedsPosition(!steps.getPosition().isEmpty());
  }

  final String expand(String text) {
    return Placeholders.expand(text, templateValues);
  }

  /** Whether the error contains this token of the branch's steps. */
  final boolean hasToken(Throwable error, String token) {
    return DatabaseErrors.hasToken(error, expand(token));
  }

  /** Sets up the connection for a branch. {@code fresh}: the application has not received it. */
  abstract void take(boolean fresh) throws SQLException;

  /** The id from the driver's handshake may be that of a proxy. */
  abstract String queryConnectionId() throws SQLException;

  abstract void begin() throws SQLException;

  /** Turns autocommit off until {@link #giveBack}, if the transaction needs that. */
  abstract void leaveAutoCommit(boolean inXa) throws SQLException;

  /** Instead of {@link #begin}: makes the open local transaction the registered branch. */
  abstract void promote() throws SQLException;

  /** Whether the database guarantees that the open transaction writes nothing. */
  abstract boolean isKeptReadOnly() throws SQLException;

  /** Runs the statement that starts an XA transaction. */
  final void start(String sql, boolean withAfterBegin) throws SQLException {
    try {
      if (withAfterBegin) {
        runWithAfterBegin(sql);
      } else {
        run(sql);
      }
    } catch (SQLException e) {
      throw DatabaseErrors.has(Condition.IN_TRANSACTION, Phase.STATEMENT, e)
          ? new SQLException(IN_TRANSACTION, "25001", e) : e;
    }
  }

  final void setModes(Modes modes) throws SQLException {
    if (modes.isolation() != null && previousIsolation == null) {
      int current = lease.connection().getTransactionIsolation();
      if (current != modes.isolation()) {
        previousIsolation = current;
        lease.connection().setTransactionIsolation(modes.isolation());
      }
    }
    if (modes.readOnly() && !lease.connection().isReadOnly()) {
      madeReadOnly = true;
      lease.connection().setReadOnly(true);
    }
  }

  /** Not every pool resets them. */
  final void restoreModes() throws SQLException {
    if (restoreVariables != null) {
      run(restoreVariables);
    }
    if (previousIsolation != null) {
      lease.connection().setTransactionIsolation(previousIsolation);
    }
    if (madeReadOnly) {
      lease.connection().setReadOnly(false);
    }
  }

  final void identifySession() throws SQLException {
    long handshake = lease.driver().handshakeId();
    if (!session.isIdentified(handshake)) {
      session.identify(queryConnectionId(), handshake);
    }
  }

  /** Runs check_primary and the mark, if they are due. Returns whether it has set the mark. */
  final boolean checkAndMark() throws SQLException {
    int generation = lease.source().generation();
    String check = session.needsCheck(generation) ? statements.getCheckPrimary() : "";
    String mark = session.isMarked() ? "" : statements.getMark();
    if (!check.isEmpty() || !mark.isEmpty()) {
      runAll(Stream.of(check, mark).filter(one -> !one.isEmpty()).toList());
    }
    if (!check.isEmpty()) {
      session.noteChecked(generation);
    }
    return !mark.isEmpty();
  }

  /** Before a call with which the transaction could end unseen. */
  void mark(boolean inSavepoint) throws SQLException {}

  /** Before and after each call of the application. Fails if the transaction has ended. */
  abstract void checkStillOpen() throws SQLException;

  abstract void prepare() throws SQLException;

  /** After {@link #prepare}, or the check for a one-phase commit. */
  final boolean mayVote() {
    return voteToken != null && session.mayVote()
        && (steps.getPosition().isEmpty() || !position.isEmpty());
  }

  /** Whether {@link #prepare} has to run BranchSteps.position. */
  final boolean readsPosition() {
    return !steps.getPosition().isEmpty() && session.mayVote();
  }

  /** Takes the result of BranchSteps.position. Returns whether the session has its mark. */
  final boolean takePosition(String value) {
    String token = session.tokenOf(value);
    position = Objects.toString(token, "");
    verifiable &= token != null;
    return token != null;
  }

  /** Cleans up after a failed {@link #prepare}, and returns its cause. */
  abstract BranchCause prepareFailed(Exception error);

  /** Rolls back a branch that is not prepared. Returns whether the connection is clean. */
  abstract boolean abandon();

  /** Runs the statements that commit or roll back the prepared branch. */
  abstract void finish(List<String> sql) throws SQLException;

  /** Reverses {@link #take}. Fails if the connection is not clean. */
  void giveBack() throws SQLException {}

  /** Runs statements in one round trip, if the driver can. */
  abstract void runAll(List<String> sql) throws SQLException;

  /** Whether savepoints can share a text with other statements, without a setting of the driver. */
  abstract boolean combines() throws SQLException;

  /** With {@link #combines}: one text that runs them in order, and stops at the first error. */
  abstract String combine(List<String> sql);

  /** Runs the last text of {@link #begin}, and {@link #afterBegin}, in one round trip. */
  final void runWithAfterBegin(String last) throws SQLException {
    answerOfBegin =
        send(combine(Stream.concat(Stream.of(expand(last)), afterBegin.stream()).toList()));
  }

  final String run(String sql) throws SQLException {
    return query(sql).first();
  }

  final Answer query(String sql) throws SQLException {
    return send(expand(sql));
  }

  /** For a text that is not from a template. */
  final Answer send(String sql) throws SQLException {
    List<List<String>> rows = new ArrayList<>();
    try (Statement statement = lease.connection().createStatement()) {
      statement.setEscapeProcessing(false);
      boolean hasRows = statement.execute(sql);
      // pgJDBC has added every notice by now. The other drivers would query the server.
      boolean warned = lease.driver().isPostgresql() && statement.getWarnings() != null;
      for (; hasRows || statement.getUpdateCount() >= 0; hasRows = statement.getMoreResults()) {
        if (hasRows) {
          rows.add(firstRow(statement.getResultSet()));
        }
      }
      return new Answer(rows, warned);
    }
  }

  private static List<String> firstRow(ResultSet result) throws SQLException {
    List<String> row = new ArrayList<>();
    int columns = result.next() ? result.getMetaData().getColumnCount() : 0;
    for (int column = 1; column <= columns; column++) {
      row.add(result.getString(column));
    }
    return row;
  }

  /** The drivers of MariaDB and MySQL hide the SQL mode, so it is queried where it matters. */
  final Dialect dialectOf(String text, boolean serializable) throws SQLException {
    Dialect dialect = lease.driver().dialect();
    return dialect == Dialect.MYSQL && Screening.dependsOnSqlMode(text, serializable)
        && run("SELECT @@session.sql_mode").contains("NO_BACKSLASH_ESCAPES")
        ? Dialect.MYSQL_NO_BACKSLASHES : dialect;
  }

  /** Returns the error, or null. */
  final Exception attempt(String sql) {
    try {
      run(sql);
      return null;
    } catch (SQLException | RuntimeException e) {
      return e;
    }
  }

  /**
   * Whether the open transaction can still commit after this error of a statement. A plain one, in
   * contrast to XA, would not fail later if a lock timeout has ended it.
   */
  final boolean survives(Throwable error, boolean plain) {
    if (plain && DatabaseErrors.has(Condition.LOCK_WAIT_EXPIRED, Phase.STATEMENT, error)) {
      Exception refusal = attempt("SET TRANSACTION READ WRITE");
      return refusal != null
          && DatabaseErrors.has(Condition.IN_TRANSACTION, Phase.STATEMENT, refusal);
    }
    return error instanceof SQLException && !lease.driver().hasFailedTransaction()
        && !DatabaseErrors.has(Condition.BRANCH_ROLLED_BACK, Phase.STATEMENT, error)
        && (lease.driver().usesXa() || lease.driver().isPostgresql()
            || !(error instanceof SQLTransactionRollbackException));
  }

  /** Whether the error shows that this is not the session or transaction that was begun. */
  final boolean markCheckFailed(Exception error) {
    return hasToken(error, steps.getOtherSessionToken());
  }

  /** A pool may close a connection after a permanent error, so a database's code comes first. */
  final BranchCause causeOf(Phase phase, Throwable error) {
    return lease.driver().isClosed() && !lease.isDiscarded() && !DatabaseErrors.isConclusive(error)
        ? BranchCause.CONNECTION_LOST : DatabaseErrors.classify(phase, error);
  }
}
