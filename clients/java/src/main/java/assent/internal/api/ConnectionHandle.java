package assent.internal.api;

import assent.AbortCause;
import assent.AbortedException;
import assent.AssentException;
import assent.internal.api.BranchSavepoint.Action;
import assent.internal.branch.ConnectionSource;
import assent.internal.branch.Guard;
import assent.internal.branch.Lease;
import assent.internal.branch.OwnBranch;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.transaction.Cluster;
import assent.internal.transaction.Operation;
import assent.internal.transaction.ResumedJoin;
import assent.internal.transaction.Unit;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.SQLTransientConnectionException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * One result of DataSource.getConnection. It may be obtained before a transaction, or outlive it.
 */
public final class ConnectionHandle extends Handle<Connection> {
  /** Runs a call in a branch that has begun. */
  private interface Runner<T> {
    T run(OwnBranch branch, OwnBranch.Call<T> call) throws SQLException;
  }

  private static final String END_REMEDY = "let the transaction manager end it, or use a savepoint";

  private final Cluster cluster;
  private final Lease lease;
  private final String resource;
  private final Set<Statement> statements = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean closed = new AtomicBoolean();
  private final boolean explicit; // Its unit is set by enlist, and not by the calling thread.
  private volatile Unit unit; // The last unit in which it was obtained or used.
  private volatile boolean hasStatements;

  private ConnectionHandle(Cluster cluster, Lease lease, Unit unit, boolean explicit) {
    super(null, lease.connection(), Connection.class);
    this.cluster = cluster;
    this.lease = lease;
    this.resource = lease.source().resource();
    this.unit = unit;
    this.explicit = explicit;
  }

  /**
   * A connection for a framework. It is outside any transaction until {@link #enlist}. See
   * {@link ConnectionSource#lend}.
   */
  public static ConnectionHandle borrow(Cluster cluster, ConnectionSource source,
      boolean forReading) throws SQLException {
    return new ConnectionHandle(cluster, source.lend(forReading), null, true);
  }

  public Connection connection() {
    return proxy;
  }

  /**
   * The calls of any thread belong to the unit, until {@link #leave}. A join closes this handle at
   * its end if it holds the session.
   */
  public void enlist(Unit owner) throws SQLException {
    try {
      owner.enlistments().enlist(lease);
    } catch (AssentException e) {
      throw asSqlException(e);
    }
    lease.lendBy(this::close);
    unit = owner;
    hasStatements = false;
  }

  /** After the unit has ended. */
  public void leave() {
    unit = null;
  }

  /** In a transaction, all handles of a source share one connection. */
  public static Connection open(Cluster cluster, ConnectionSource source,
      ConnectionSource.Login login) throws SQLException {
    Unit unit = Unit.current();
    try {
      return unit == null ? new ConnectionHandle(cluster, source.borrow(login), null, false).proxy
          : open(cluster, source, login, unit, false);
    } catch (AssentException e) {
      throw asSqlException(e);
    }
  }

  /** For a framework: the session of a call, on which a caught error has the database's effect. */
  public static Connection openIn(ResumedJoin call, Cluster cluster, ConnectionSource source)
      throws SQLException {
    try {
      return open(cluster, source, null, call, true);
    } catch (AssentException e) {
      throw asSqlException(e);
    }
  }

  private static Connection open(Cluster cluster, ConnectionSource source,
      ConnectionSource.Login login, Unit unit, boolean explicit) throws SQLException {
    checkClient(unit, cluster, source.resource());
    OwnBranch branch = unit.connections().borrow(source, login);
    if (explicit) {
      branch.guard().tolerateCaughtErrors();
    }
    if (branch.lease().isExposed()) { // Its first use may bypass the handle.
      unit.connections().start(branch, "");
    }
    if (!branch.lease().retain()) {
      throw Guard.lateWork(source.resource());
    }
    ConnectionHandle handle = new ConnectionHandle(cluster, branch.lease(), unit, explicit);
    unit.connections().noteHandle(handle::close);
    return handle.proxy;
  }

  private static void checkClient(Unit unit, Cluster cluster, String resource) throws SQLException {
    if (!cluster.owns(unit)) {
      throw refuse(unit, resource + ": its DataSource belongs to another AssentClient than "
          + unit + ": create both from one client");
    }
  }

  private static SQLException refuse(Unit current, String message) {
    SQLException error = new SQLException(message, "25000");
    if (current != null) {
      current.state().fail(error);
    }
    return error;
  }

  private static SQLException asSqlException(AssentException error) {
    String message = error.getMessage();
    if (!(error instanceof AbortedException aborted && aborted.retryable())) {
      return new SQLException(message, "25000", error);
    }
    if (aborted.abort().cause() == AbortCause.DEADLINE_PASSED) {
      return new java.sql.SQLTimeoutException(message, "25000", error);
    }
    return DatabaseErrors.isConflict(aborted.abort().branchCause())
        ? new SQLTransactionRollbackException(message, "40001", error)
        : new SQLTransientConnectionException(message, "08001", error);
  }

  /** The unit to which a call of this thread belongs; null for none. */
  private Unit unitOfCall() throws SQLException {
    Unit last = unit;
    Unit current = explicit ? last : Unit.current();
    if (closed.get()) {
      throw refuse(current, resource + ": the connection is closed");
    }
    if (last != null && last != current && !last.state().hasEnded()) {
      if (current != null || last.isSuspended()) {
        throw refuse(current, resource + ": the connection belongs to " + last + ", which is not "
            + "this thread's transaction: get another connection from the DataSource");
      }
      return last; // Its thread has passed the connection to this one.
    }
    if (current == null) {
      if (last != null && !last.wasEndedByThisThread()) {
        throw Guard.lateWork(resource);
      }
      if (lease.branch() != null) {
        throw refuse(null, resource + ": a transaction uses the connection: get another");
      }
      return null;
    }
    checkClient(current, cluster, resource);
    unit = current;
    return current;
  }

  /** The branch of this call, which may not have begun; null outside a transaction. */
  OwnBranch branch() throws SQLException {
    Unit owner = unitOfCall();
    try {
      return owner == null ? null : owner.connections().branchOn(lease);
    } catch (AssentException e) {
      throw asSqlException(e);
    }
  }

  /** Like {@link #branch}, and begins it. */
  private OwnBranch started(String sql) throws SQLException {
    OwnBranch branch = branch();
    try {
      if (branch != null) {
        unit.connections().start(branch, Objects.toString(sql, ""));
      }
      return branch;
    } catch (AssentException e) {
      throw asSqlException(e);
    }
  }

  /** Runs a call that may change data: in the branch, if there is a transaction. */
  <T> T work(Statement statement, List<String> texts, boolean rewritable, OwnBranch.Call<T> call)
      throws SQLException {
    String first = texts.isEmpty() ? "" : texts.get(0);
    return admitted(first, sql -> {
      lease.noteWork();
      return call.run(sql);
    }, (branch, noted) -> unit.connections().run(branch, statement, texts, rewritable, noted));
  }

  /** Notifies the lease if the call does not reach the driver. */
  private <T> T admitted(String first, OwnBranch.Call<T> call, Runner<T> runner)
      throws SQLException {
    AtomicBoolean reached = new AtomicBoolean();
    OwnBranch.Call<T> noted = sql -> {
      reached.set(true);
      return call.run(sql);
    };
    try {
      OwnBranch branch = started(first);
      return branch == null ? noted.run(first) : runner.run(branch, noted);
    } finally {
      if (!reached.get()) {
        lease.noteRefusal();
      }
    }
  }

  /** Runs a call that reads the results of an earlier one, and so may report its failure. */
  <T> T results(Operation<T, SQLException> call) throws SQLException {
    try {
      return call.run();
    } catch (SQLException e) {
      OwnBranch branch = lease.branch();
      if (branch != null && branch.isWorking() && !closed.get()) {
        branch.statementFailed(e);
      }
      throw e;
    }
  }

  /** The application is about to receive an object that leads to the driver's connection. */
  void expose() throws SQLException {
    lease.expose();
    work(null, List.of(), false, sql -> null);
  }

  /** For the calls that a closed handle would otherwise pass to the driver. */
  void checkNotHeld() throws SQLException {
    if (lease.isHeld()) {
      throw Guard.lateWork(resource);
    }
  }

  void forget(Statement statement) {
    statements.remove(statement);
  }

  @Override
  Object handle(Method method, Object[] arguments) throws SQLException {
    return switch (method.getName()) {
      case "close" -> close();
      case "isClosed" -> closed.get() || lease.isDiscarded() || target.isClosed();
      case "isValid" -> !closed.get() && (boolean) forward(method, arguments);
      case "abort" -> abort(method, arguments);
      case "getWarnings", "clearWarnings" -> closed.get() ? null : forward(method, arguments);
      case "createStatement" -> statement(method, arguments, null);
      case "prepareStatement", "prepareCall" -> prepare(method, arguments, (String) arguments[0]);
      // Frameworks read it to translate an error, so it must work in a failed transaction.
      case "getMetaData" -> {
        checkNotHeld();
        yield new MetaDataHandle(this, target.getMetaData()).proxy;
      }
      default -> {
        OwnBranch branch = branch();
        yield branch == null ? wrapped(forward(method, arguments), null)
            : inBranch(branch, method, arguments);
      }
    };
  }

  /** A driver may prepare a statement in the server, and then fail as if it were executed. */
  private Object prepare(Method method, Object[] arguments, String sql) throws SQLException {
    return admitted(sql, unused -> statement(method, arguments, sql),
        (branch, call) -> branch.run(null, List.of(), false, call, command -> { }));
  }

  private Object statement(Method method, Object[] arguments, String sql) throws SQLException {
    try {
      unitOfCall();
    } catch (SQLException e) {
      lease.noteRefusal();
      throw e;
    }
    Statement statement = (Statement) forward(method, arguments);
    statements.add(statement);
    hasStatements = true;
    return new StatementHandle(this, statement, method.getReturnType().asSubclass(Statement.class),
        sql).proxy;
  }

  private Object inBranch(OwnBranch branch, Method method, Object[] arguments) throws SQLException {
    Guard guard = branch.guard();
    Object value = arguments == null ? null : arguments[0];
    switch (method.getName()) {
      case "getAutoCommit":
        return false;
      case "setAutoCommit":
        // Before a statement it only restores a default, as Spring's lazy proxy does.
        if ((boolean) value && hasStatements) {
          throw guard.refuse("setAutoCommit(true)", END_REMEDY);
        }
        return null;
      case "commit":
        throw guard.refuse("commit()", END_REMEDY);
      case "rollback":
        if (arguments == null) {
          throw guard.refuse("rollback()", END_REMEDY);
        }
        return savepoint(branch, Action.ROLL_BACK, BranchSavepoint.of(value, guard));
      case "setSavepoint":
        return savepoint(branch, Action.SET, new BranchSavepoint((String) value));
      case "releaseSavepoint":
        return savepoint(branch, Action.RELEASE, BranchSavepoint.of(value, guard));
      case "setTransactionIsolation":
        if (branch.isWaiting()) {
          break;
        }
        // MariaDB and MySQL would accept it, and apply it only to the next transaction.
        if (!guard.isSerializable() && (int) value != target.getTransactionIsolation()) {
          throw guard.refuse(
              "a change of the isolation level", "set it before the first statement");
        }
        return null;
      case "setSchema", "setCatalog":
        if (unit instanceof ResumedJoin) { // The end of the call must undo it.
          return work(null, List.of("SELECT 1"), false, sql -> forward(method, arguments));
        }
        break;
      case "setReadOnly":
        if (branch.isWaiting()) {
          break;
        }
        if ((boolean) value != target.isReadOnly()) {
          throw new SQLException(
              resource + ": call setReadOnly before the first statement", "25001");
        }
        return null;
      default:
        break;
    }
    if (!branch.isWaiting() && !branch.isWorking()) {
      throw Guard.lateWork(resource);
    }
    return wrapped(forward(method, arguments), null);
  }

  /** The guard follows savepoints by their SQL. A plain transaction sends the driver's instead. */
  private Savepoint savepoint(OwnBranch branch, Action action, BranchSavepoint savepoint)
      throws SQLException {
    return work(null, List.of(savepoint.sql(action)), true, sql -> {
      if (branch.isPlain()) {
        savepoint.callDriver(action, target);
        return savepoint;
      }
      try (Statement statement = target.createStatement()) {
        statement.execute(sql);
      }
      return savepoint;
    });
  }

  private Object abort(Method method, Object[] arguments) throws SQLException {
    if (!closed.get()) {
      forward(method, arguments);
    }
    return close();
  }

  private Object close() throws SQLException {
    if (closed.getAndSet(true)) {
      return null;
    }
    try {
      for (Statement statement : statements) {
        statement.close();
      }
    } finally {
      lease.release();
    }
    return null;
  }
}
