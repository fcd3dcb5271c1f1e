package assent.internal.branch;

import assent.AbortedException;
import assent.BranchCause;
import assent.InvalidRequestException;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.generated.ErrorTable.Phase;
import assent.internal.transport.Background;
import assent.internal.values.Screening;
import assent.v1.Common.AppHeld;
import assent.v1.Common.Finisher;
import assent.v1.Common.Ticket;
import assent.v1.TransactionServiceOuterClass.RegisteredBranch;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * The life cycle of an app-held branch (docs/internals/protocols.md 5). A branch that may be
 * prepared is never ended before the outcome is known. Failures are recorded in its guard. It may
 * begin as a local transaction, and then either ends as one or is promoted.
 */
public final class OwnBranch {
  private enum State {
    TAKEN, // The connection is reserved, and no branch is begun on it.
    WORKING, // The work can be abandoned at any time.
    PREPARED, // PREPARE was sent, and may have taken effect.
    ENDING, // The statement that ends it may have been sent.
    OVER // The connection is released.
  }

  /** The result of the application's attempt to finish a prepared branch. */
  public enum Finish { NOT_TRIED, COMMITTED, LEFT_TO_AGENT, BRANCH_MISSING }

  /** A call of the driver; it receives the SQL to send. */
  public interface Call<T> {
    T run(String sql) throws SQLException;
  }

  private interface Step {
    void run() throws SQLException;
  }

  private final String resource;
  private final Lease lease;
  private final Session session;
  private final Guard guard;
  final BranchSql sql;
  private final ReentrantLock starting = new ReentrantLock(); // A timeout may abandon it meanwhile.
  private volatile State state = State.TAKEN;
  private volatile boolean used;
  private volatile LocalTransaction local; // Null if it has none, or after the promotion.
  private volatile Finish finish = Finish.NOT_TRIED;

  private OwnBranch(Lease lease) {
    this.resource = lease.source().resource();
    this.lease = lease;
    this.session = lease.session();
    this.guard = new Guard(resource);
    this.sql = lease.driver().isPostgresql() ? new PostgresqlBranchSql(lease)
        : new XaBranchSql(lease);
  }

  /** Reserves a connection for a branch. {@code fresh}: the application has not received it. */
  public static OwnBranch take(Lease lease, boolean fresh) {
    OwnBranch branch = new OwnBranch(lease);
    if (lease.isDiscarded() || !lease.attach(branch)) {
      throw new InvalidRequestException(branch.resource + ": the connection is closed, or another "
          + "transaction uses it: get a new one from the DataSource");
    }
    try {
      branch.sql.take(fresh);
      return branch;
    } catch (SQLException | RuntimeException e) {
      BranchCause cause = branch.sql.causeOf(Phase.STATEMENT, e);
      branch.end(cause != BranchCause.CONNECTION_LOST);
      throw DatabaseErrors.failure(branch.resource, "its connection can't be enlisted", cause, e);
    }
  }

  public String resource() {
    return resource;
  }

  public Lease lease() {
    return lease;
  }

  public Guard guard() {
    return guard;
  }

  /** Empty until the branch is registered. */
  public String gid() {
    return sql.gid;
  }

  /** Whether the branch was begun, or that was tried. */
  public boolean isUsed() {
    return used;
  }

  public boolean isWaiting() {
    return state == State.TAKEN && !used;
  }

  public boolean isWorking() {
    return state == State.WORKING;
  }

  public boolean isLocal() {
    return local != null;
  }

  /** Whether it is a local transaction of MariaDB or MySQL without XA, which can't be promoted. */
  public boolean isPlain() {
    LocalTransaction current = local;
    return current != null && current.isPlain();
  }

  public boolean isPrepared() {
    return state == State.PREPARED;
  }

  /** Whether the application has ended the transaction on the driver's connection. */
  public boolean hasEscaped(Throwable applicationError) {
    return sql.escaped && !sql.hasToken(applicationError, sql.steps.getTrapToken());
  }

  public Finish finish() {
    return finish;
  }

  /** Before the branch begins. They last until it releases the connection. */
  public void setModes(Modes modes) {
    step("its connection did not accept the isolation level or read-only mode",
        () -> sql.setModes(isWaiting() ? modes : Modes.UNCHANGED));
  }

  /** Only a branch that the leader registers can vote itself. */
  public AppHeld.Builder describe(Finisher finisher, boolean votes) {
    step("its connection can't be enlisted", () -> {
      if (state != State.OVER) {
        sql.identifySession();
      }
    });
    AppHeld.Builder held = session.describe().setFinisher(finisher);
    boolean tells = lease.driver().isPostgresql();
    boolean markLasts = session.isMarked() || !tells || !guard.hasSavepoints();
    if (local != null) {
      held.setPromoted(true).setLocalName(local.name());
    }
    return votes && markLasts ? session.addMark(held).setTells(tells).setPlans(tells) : held;
  }

  /** Only a prepared branch has a position. */
  public boolean mayCommitInOnePhase() {
    return sql instanceof PostgresqlBranchSql && session.mayVote() && !session.needsPosition();
  }

  /** Takes the coordinator's or the agent's reply. */
  public void register(RegisteredBranch reply) {
    sql.register(reply, local != null);
  }

  /** Begins the registered branch. */
  public void begin() {
    start(() -> {
      if (sql.checkAndMark()) {
        session.noteMarked();
      }
      if (sql.steps.getSerializable()) {
        guard.requireSerializable();
      }
      sql.begin();
    });
  }

  /** Begins the database's own transaction. On PostgreSQL it is always promotable. */
  public void beginUnpromoted(boolean promotable) {
    start(() -> {
      local = new LocalTransaction(sql, promotable);
      local.begin();
    });
  }

  private void start(Step begin) {
    step("its connection could not begin a branch", () -> {
      if (isWaiting()) {
        used = true;
        begin.run();
        state = State.WORKING;
      }
    });
  }

  /** Makes the local transaction the registered branch. */
  public void promote() {
    step("its transaction could not be promoted", () -> {
      if (state != State.WORKING) {
        throw Guard.lateWork(resource);
      }
      sql.checkStillOpen();
      sql.promote();
      local = null;
    });
  }

  /** Whether it is a local transaction that needs no promotion, because it can't write. */
  public boolean isKeptReadOnly() {
    boolean[] kept = {false};
    step("its access mode is not known",
        () -> kept[0] = local != null && lease.asksForReadOnly() && sql.isKeptReadOnly());
    return kept[0];
  }

  /** A failure is final. A transaction that has begun is left to {@link #abandon}. */
  private void step(String problem, Step step) {
    starting.lock();
    try {
      step.run();
    } catch (SQLException | RuntimeException e) {
      BranchCause cause = sql.causeOf(Phase.STATEMENT, e);
      guard.explain(DatabaseErrors.failure(resource, problem, cause, e));
      guard.seal();
      if (state == State.TAKEN) {
        giveBack(cause != BranchCause.NOT_PRIMARY && cause != BranchCause.CONNECTION_LOST);
      } else if (cause == BranchCause.NOT_PRIMARY) {
        lease.noteRefusal();
      }
      throw guard.failure(false);
    } finally {
      starting.unlock();
    }
  }

  /**
   * Runs a call of the application in the branch.
   *
   * @param statement the statement to cancel if the transaction is rolled back; may be null
   * @param texts the SQL that the call executes; only a single text can be rewritable
   * @param executed receives the commands that have succeeded
   */
  public <T> T run(Statement statement, List<String> texts, boolean rewritable, Call<T> call,
      Consumer<Screening.Command> executed) throws SQLException {
    guard.enter(statement);
    try {
      if (state != State.WORKING) {
        throw Guard.lateWork(resource);
      }
      List<Guard.Admitted> admitted = new ArrayList<>(texts.size());
      boolean needsMarker = session.isExposed();
      for (String text : texts) {
        admitted.add(guard.screen(text, sql.dialectOf(text, guard.isSerializable()),
            rewritable));
        needsMarker |= admitted.getLast().needsMarker();
      }
      sql.checkStillOpen();
      if (needsMarker) {
        sql.mark(guard.hasSavepoints());
      }
      T result = call.run(rewritable ? admitted.get(0).sql() : null);
      sql.checkStillOpen();
      admitted.forEach(one -> guard.succeeded(one).forEach(executed));
      return result;
    } catch (SQLException | RuntimeException | Error e) {
      statementFailed(e);
      throw e;
    } finally {
      guard.leave(statement);
    }
  }

  /** Prevents the commit, unless a rollback to a savepoint follows. */
  public void statementFailed(Throwable error) {
    BranchCause cause = sql.causeOf(Phase.STATEMENT, error);
    if (cause == BranchCause.TRANSACTION_FAILED) {
      lease.noteRefusal();
    }
    AbortedException failure =
        DatabaseErrors.failure(resource, "a statement on its connection failed", cause, error);
    if (cause != BranchCause.CONNECTION_LOST && sql.survives(error, isPlain())) {
      guard.recordUndone(failure);
    } else {
      guard.record(failure);
    }
  }

  public void prepare() {
    if (state != State.WORKING || local != null) {
      return;
    }
    try {
      sql.prepare();
    } catch (SQLException | RuntimeException e) {
      notPrepared("PREPARE", e);
    } finally {
      state = sql.prepareSent ? State.PREPARED : state;
    }
  }

  private void notPrepared(String step, Exception error) {
    guard.explain(DatabaseErrors.failure(resource, step + " failed on its connection",
        sql.prepareFailed(error), error));
  }

  /** Null if the agent has to vote. */
  public Ticket ticket() {
    Ticket.Builder ticket = Ticket.newBuilder().setGid(sql.gid);
    if (!used) {
      return sql.gid.isEmpty() ? null : ticket.setReadOnly(true).build();
    }
    return sql.mayVote()
        ? ticket.setEvidence(session.vote(sql.voteToken)).setPosition(sql.position).build() : null;
  }

  /** The agent has voted for this branch. Its evidence serves the session's later votes. */
  public void verify(String laterEvidence) {
    if (state == State.PREPARED && sql.verifiable && !laterEvidence.isEmpty()) {
      session.verify(laterEvidence);
    }
  }

  /** Whether {@link #ticket} now allows a one-phase commit. */
  public boolean checkForOnePhase() {
    if (!mayCommitInOnePhase() || sql.statements.getOnePhaseCheck().isEmpty()) {
      return false;
    }
    try {
      ((PostgresqlBranchSql) sql).checkForOnePhase();
    } catch (SQLException | RuntimeException e) {
      notPrepared("the check before COMMIT", e);
      throw guard.failure(false);
    }
    return sql.mayVote();
  }

  /**
   * After GRANTED. Returns null, or an error that does not by itself prove a rollback. Afterwards
   * the database does not wait for this session to end the transaction.
   */
  public AbortedException commitLocally() {
    state = State.ENDING;
    boolean clean = false;
    try {
      Exception error = sql.attempt(sql.statements.getOnePhaseCommit());
      if (error == null) {
        clean = true;
        return null;
      }
      BranchCause cause = sql.causeOf(Phase.COMMIT, error);
      clean = sql.attempt(String.join("; ", sql.statements.getAbandonList())) == null;
      return DatabaseErrors.failure(resource, "COMMIT failed on its connection", cause, error);
    } finally {
      giveBack(clean);
    }
  }

  /** See {@link LocalTransaction#commit}. */
  public AbortedException commitUnpromoted() {
    state = State.ENDING;
    try {
      return local.commit();
    } finally {
      giveBack(true);
    }
  }

  /** Abandons the work, unless it may be prepared. */
  public void abandon() {
    starting.lock();
    try {
      guard.seal();
      if (state == State.TAKEN) {
        giveBack(true);
      } else if (state == State.WORKING) {
        giveBack(!lease.isDiscarded() && guard.stopStatements()
            && (local != null ? local.rollBack() : sql.abandon() && !wasDemoted()));
      }
    } finally {
      starting.unlock();
    }
  }

  /**
   * Before a rollback of which the working thread is unaware. Its further calls on the driver's
   * connection would run outside the branch, and it can no longer clean up the session.
   */
  public void retireConnection() {
    lease.noteRefusal();
    if (lease.isExposed() && (state == State.TAKEN || state == State.WORKING)) {
      lease.discard();
    }
  }

  /**
   * Whether the work failed because the server is read-only. If so, the failure is updated to
   * report that.
   */
  private boolean wasDemoted() {
    AbortedException failure = guard.failure(true);
    BranchCause cause = failure == null ? null : failure.abort().branchCause();
    if (cause == BranchCause.READ_ONLY_VIOLATION && !sql.statements.getCheckWritable().isEmpty()) {
      Exception error = sql.attempt(sql.statements.getCheckWritable());
      if (DatabaseErrors.classify(Phase.STATEMENT, error) == BranchCause.NOT_PRIMARY) {
        guard.explain(DatabaseErrors.failure(resource, "its server is read-only",
            BranchCause.NOT_PRIMARY, failure.getCause()));
        return true;
      }
      return !sql.abandon(); // The driver has begun a transaction for the check.
    }
    return cause == BranchCause.NOT_PRIMARY;
  }

  /** After COMMITTED. */
  public void commit() {
    if (state != State.PREPARED) {
      return;
    }
    Exception error = tryFinish(sql.steps.getCommitList());
    if (error == null) {
      finish = Finish.COMMITTED;
    } else {
      finish = DatabaseErrors.branchVanished(error) ? Finish.BRANCH_MISSING : Finish.LEFT_TO_AGENT;
      Background.LOG.log(System.Logger.Level.INFO, resource + ": branch " + sql.gid
          + " is left to its agent, because the connection could not commit it: " + error);
    }
  }

  /** After ABORTED. */
  public void rollBack() {
    Exception error = state == State.PREPARED ? tryFinish(sql.steps.getRollbackList()) : null;
    if (error != null && lease.isDiscarded() && !DatabaseErrors.branchVanished(error)) {
      finish = Finish.LEFT_TO_AGENT;
    }
  }

  private Exception tryFinish(List<String> statements) {
    boolean clean = false;
    try {
      sql.finish(statements);
      clean = true;
      return null;
    } catch (SQLException | RuntimeException e) {
      clean = !sql.steps.getTiedToSession() && DatabaseErrors.branchVanished(e);
      return e;
    } finally {
      state = State.ENDING;
      if (!clean) {
        lease.discard();
      }
    }
  }

  /** In any state. A prepared branch is left to its agent, and a session tied to it is closed. */
  public void release() {
    if (state == State.PREPARED || state == State.ENDING) {
      giveBack(state == State.ENDING || !sql.steps.getTiedToSession());
    } else {
      abandon();
    }
  }

  private void giveBack(boolean clean) {
    boolean reusable = clean && !lease.isDiscarded();
    try {
      if (reusable) {
        sql.giveBack();
        sql.restoreModes();
      }
    } catch (SQLException | RuntimeException e) {
      Background.LOG.log(System.Logger.Level.INFO, resource + ": closing a connection: " + e);
      reusable = false;
    }
    end(reusable);
  }

  private void end(boolean reusable) {
    state = State.OVER;
    if (!reusable) {
      lease.discard();
    }
    lease.detach();
  }
}
