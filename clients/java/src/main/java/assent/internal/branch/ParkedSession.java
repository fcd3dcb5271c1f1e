package assent.internal.branch;

import assent.internal.drivers.DatabaseErrors;
import assent.internal.drivers.DriverConnection;
import assent.internal.generated.ErrorTable.Phase;
import assent.internal.values.Screening;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The SQL around the calls that share a branch (docs/internals/resumed-joins.md). Only the call
 * that has the turn uses it. Savepoints are set and released just before the next statement, in as
 * few round trips as the database allows.
 */
public final class ParkedSession {
  private static final String STATEMENT = "assent_statement";
  private static final Pattern WRITE =
      Pattern.compile("(?is)(?:\\s|/\\*.*?\\*/)*+(?:INSERT|UPDATE|DELETE|REPLACE)\\b");

  private final OwnBranch branch;
  private final DriverConnection driver;
  private final SessionSettings settings; // Null for the other databases of the test mode.
  private final List<String> postponed = new ArrayList<>();
  private Integer isolation; // Null until it is needed.
  private int isolationOfPool;

  public ParkedSession(OwnBranch branch, List<String> tenantSettings) {
    this.branch = branch;
    driver = branch.lease().driver();
    settings = driver.isPostgresql() ? new SessionSettings.OfPostgresql(this::row, tenantSettings)
        : driver.usesXa() ? new SessionSettings.OfXa(this::row, branch.sql) : null;
  }

  public OwnBranch branch() {
    return branch;
  }

  /** Runs the step that begins the branch, together with the savepoints that have been set. */
  public void begin(Duration lockTimeout, Runnable beginBranch) throws SQLException {
    if (settings != null) {
      postponed.addAll(0, settings.opening(lockTimeout));
    }
    List<String> texts = takePostponed();
    branch.sql.afterBegin = branch.sql.combines() ? texts : List.of();
    beginBranch.run();
    BranchSql.Answer answer = branch.sql.answerOfBegin;
    try {
      List<String> row = inBranch(texts, unused -> answer != null ? answer.lastRow() : send(texts));
      if (settings != null) {
        settings.save(row);
      }
    } catch (SQLException | RuntimeException e) {
      branch.lease().discard(); // It may have the lock timeout.
      throw e;
    }
  }

  /**
   * Whether the session can run a transaction with this JDBC isolation level; null is the pool's.
   * Its level can change only before the branch begins. REPEATABLE READ does not replace a lower
   * level, because its snapshot would hide rows that the transaction expects after a lock wait.
   */
  public boolean provide(Integer level) throws SQLException {
    if (level == null && isolation == null || branch.guard().isSerializable()) {
      return true;
    }
    if (isolation == null) {
      isolation = branch.lease().connection().getTransactionIsolation();
      isolationOfPool = isolation;
    }
    int wanted = level == null ? isolationOfPool : level;
    if (isolation != wanted && branch.isWaiting()) {
      branch.setModes(new Modes(wanted, false));
      isolation = wanted;
    }
    return isolation == wanted || isolation == Connection.TRANSACTION_SERIALIZABLE;
  }

  /** PostgreSQL ends the read-only mode with the savepoint. */
  public void setSavepoint(String name, boolean readOnly) {
    postponed.add("SAVEPOINT " + name);
    if (readOnly && driver.isPostgresql()) {
      postponed.add("SET LOCAL transaction_read_only = on");
    }
  }

  /** The other databases can't change the mode inside a transaction. */
  public void checkReadOnly(List<String> texts) throws SQLException {
    if (driver.usesXa() && texts.stream().anyMatch(text -> WRITE.matcher(text).lookingAt())) {
      throw new SQLException(branch.resource() + ": a read-only transaction can't write", "25006");
    }
  }

  /** It does not wait if a statement could bypass {@link #run}, or if RELEASE has to fail. */
  public void release(String name) throws SQLException {
    postponed.add("RELEASE SAVEPOINT " + name);
    if (branch.sql.session.isExposed() || driver.hasFailedTransaction()) {
      flush();
    }
  }

  /** Also releases the savepoint. */
  public void rollBackTo(String name) throws SQLException {
    postponed.clear(); // They release later savepoints, and would fail in a failed transaction.
    row("ROLLBACK TO SAVEPOINT " + name);
    release(name);
  }

  /**
   * Runs a statement of the application.
   *
   * @param alone its failure undoes only itself, as in autocommit mode
   */
  public <T> T run(List<String> texts, boolean alone, OwnBranch.Call<T> statement)
      throws SQLException {
    if (!alone || !driver.isPostgresql() || texts.stream().anyMatch(this::controlsTransaction)) {
      flush();
      return statement.run(null);
    }
    setSavepoint(STATEMENT, false);
    flush();
    T result;
    try {
      result = statement.run(null);
    } catch (SQLException | RuntimeException e) {
      try {
        rollBackTo(STATEMENT);
      } catch (SQLException second) { // The guard keeps the failure.
        e.addSuppressed(second);
      }
      throw e;
    }
    release(STATEMENT);
    return result;
  }

  private boolean controlsTransaction(String text) {
    return !Screening.isPlain(text) && Screening.commands(text, driver.dialect()).stream()
        .anyMatch(command -> command.kind() != Screening.Kind.OTHER);
  }

  /** Whether a call with this SQL may write or lock. One without SQL may do anything. */
  public boolean mayWrite(List<String> texts) {
    return texts.isEmpty()
        || !texts.stream().allMatch(text -> Screening.onlyReads(text, driver.usesXa()));
  }

  /** Resets the session for the next call. Returns whether this one is known to have written. */
  public boolean endCall() throws SQLException {
    boolean written = settings != null && settings.restore();
    flush();
    return written;
  }

  private List<String> row(String text) throws SQLException {
    postponed.add(text);
    return flush();
  }

  /** Returns the first row of the last query. */
  private List<String> flush() throws SQLException {
    List<String> texts = takePostponed();
    return texts.isEmpty() ? List.of() : inBranch(texts, unused -> send(texts));
  }

  private List<String> takePostponed() {
    List<String> texts = List.copyOf(postponed);
    postponed.clear();
    return texts;
  }

  /** The guard follows the savepoints in the texts. */
  private List<String> inBranch(List<String> texts, OwnBranch.Call<List<String>> call)
      throws SQLException {
    return branch.run(null, texts, false, call, command -> { });
  }

  /** A failure is final, because it leaves unknown which savepoints exist. */
  private List<String> send(List<String> texts) throws SQLException {
    BranchSql sql = branch.sql;
    try {
      List<String> row = List.of();
      for (String text : texts.size() > 1 && sql.combines() ? List.of(sql.combine(texts)) : texts) {
        BranchSql.Answer answer = sql.send(text);
        row = answer.rows().isEmpty() ? row : answer.lastRow();
      }
      return row;
    } catch (SQLException | RuntimeException e) {
      branch.guard().recordFinal(DatabaseErrors.failure(branch.resource(),
          "a statement on its parked session failed", sql.causeOf(Phase.STATEMENT, e), e));
      throw e;
    }
  }
}
