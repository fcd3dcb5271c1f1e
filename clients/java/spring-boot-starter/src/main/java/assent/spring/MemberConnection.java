package assent.spring;

import assent.internal.api.ConnectionHandle;
import assent.internal.transaction.ResumedJoin;
import assent.internal.transaction.Unit;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.HashMap;
import java.util.Map;
import org.springframework.jdbc.datasource.DataSourceUtils;

/**
 * The connection that Spring and Hibernate see. It borrows from the pool at its first use, so a
 * transaction does not depend on the databases that it does not use. While it is attached to a
 * transaction, the framework's COMMIT continues that transaction's commit. One thread uses it.
 */
final class MemberConnection implements InvocationHandler {
  /** Replaces the framework's COMMIT. */
  interface Commit {
    void run() throws SQLException;
  }

  private final Database database;
  private final Connection proxy = (Connection) Proxy.newProxyInstance(
      MemberConnection.class.getClassLoader(), new Class<?>[] {Connection.class}, this);
  private final Map<String, Savepoint> savepoints = new HashMap<>();
  private ConnectionHandle handle; // Null until it is borrowed.
  private ResumedJoin parkedBy; // The last call in which it was used.
  private Connection parked;
  /** Unless it is attached, Hibernate wants a separate transaction, as for a table of ids. */
  private boolean leftAutoCommit;
  private boolean usedParkedOutside; // Used outside a transaction since the last one.
  private boolean closed;
  private boolean usedOutside; // Used outside a transaction since the last one.
  // The modes that the framework has asked for, and that the pool's connection may not have yet.
  private Boolean autoCommit;
  private Boolean readOnly;

  private SpringTransaction transaction; // Null unless it is attached.
  private boolean enlisted;
  private boolean hasStatements;
  private Integer previousIsolation;
  private Commit commit;

  MemberConnection(Database database) {
    this.database = database;
  }

  /** Null if the connection is not from a {@link Database}. */
  static MemberConnection of(Connection connection) {
    return Proxy.isProxyClass(connection.getClass())
        && Proxy.getInvocationHandler(connection) instanceof MemberConnection member
        ? member : null;
  }

  Connection proxy() {
    return proxy;
  }

  Database database() {
    return database;
  }

  void attach(SpringTransaction owner) {
    transaction = owner;
    leftAutoCommit = false;
    usedParkedOutside = false;
    if (owner.definition().isReadOnly()) {
      readOnly = null; // Spring has just asked for it. Enlisting applies it, and detach resets it.
    }
  }

  void onCommit(Commit action) {
    commit = action;
  }

  /** After the transaction has ended. Further statements are outside any transaction. */
  void detach() {
    if (enlisted) {
      handle.leave();
      DataSourceUtils.resetConnectionAfterTransaction(handle.connection(), previousIsolation,
          transaction.definition().isReadOnly());
      dropIfClosed();
    }
    savepoints.clear();
    transaction = null;
    commit = null;
    enlisted = false;
    hasStatements = false;
  }

  /** Assent closes a connection that a join holds, or leaves to an agent. A session outlives it. */
  private void dropIfClosed() {
    try {
      if (!closed && handle.connection().isClosed()) {
        handle.connection().close();
        handle = null;
      }
    } catch (SQLException alreadyClosed) {
      handle = null;
    }
  }

  @Override
  public Object invoke(Object self, Method method, Object[] arguments) throws Throwable {
    if (transaction != null && transaction.hasEnded()) {
      detach();
    }
    switch (method.getName()) {
      case "equals":
        return self == arguments[0];
      case "hashCode":
        return System.identityHashCode(self);
      case "toString":
        return "connection to " + database.resource();
      case "close":
        close();
        return null;
      case "isClosed":
        return closed || handle != null && handle.connection().isClosed();
      case "getWarnings", "clearWarnings":
        return handle == null ? null : forward(handle.connection(), method, arguments);
      case "getAutoCommit":
        return transaction == null && isInAutoCommit();
      case "setAutoCommit":
        if (deferAutoCommit((boolean) arguments[0])) {
          return null;
        }
        break;
      case "setReadOnly":
        if (transaction == null) {
          readOnly = (boolean) arguments[0];
          return null;
        }
        break;
      case "commit":
        if (transaction == null && call() != null) {
          return null; // As in autocommit mode.
        }
        if (commit != null) {
          Commit once = commit;
          commit = null;
          once.run();
          return null;
        }
        break;
      case "rollback":
        if (arguments == null && usedParkedOutside && call() != null) {
          throw AutoCommitConnection.refuseTransaction(call());
        }
        if (arguments == null && (transaction == null ? call() != null : transaction.isEnding())) {
          return null; // The transaction manager rolls back all members.
        }
        break;
      case "createStatement", "prepareStatement", "prepareCall", "setSavepoint", "unwrap":
        beforeStatement();
        break;
      default:
        break;
    }
    return forward(target(), method, arguments);
  }

  /** The call whose parked session replaces the pool's connection, or null. */
  private ResumedJoin call() {
    return database.asCall(
        transaction != null ? transaction.unit() : leftAutoCommit ? null : Unit.current());
  }

  private boolean isInAutoCommit() throws SQLException {
    if (call() != null) {
      return true;
    }
    if (autoCommit != null) {
      return autoCommit;
    }
    return handle == null ? database.defaultAutoCommit() : handle.connection().getAutoCommit();
  }

  /** False if the call must reach the connection, which refuses it in a transaction. */
  private boolean deferAutoCommit(boolean value) throws SQLException {
    if (transaction != null && !transaction.isEnding()) {
      return !value;
    }
    autoCommit = value;
    leftAutoCommit = !value;
    if (value && transaction == null && handle != null) { // This commits an open transaction.
      applyModes();
    }
    return true;
  }

  private static Object forward(Connection target, Method method, Object[] arguments)
      throws Throwable {
    return Proxy.getInvocationHandler(target).invoke(target, method, arguments);
  }

  /** The pool's connection, ready for the next call. */
  Connection target() throws SQLException {
    if (closed) {
      throw new SQLException(database.resource() + ": the connection is closed", "08003");
    }
    ResumedJoin call = call();
    if (call != null) {
      if (call != parkedBy) {
        parked = database.parkedIn(call);
        parkedBy = call;
      }
      return parked;
    }
    if (handle == null) {
      handle = database.borrow(transaction == null ? Boolean.TRUE.equals(readOnly)
          : transaction.definition().isReadOnly());
      usedOutside = false;
    }
    if (transaction == null) {
      applyModes();
      usedOutside = true;
    } else if (!enlisted) {
      enlist();
    }
    return handle.connection();
  }

  /** The {@link #target}, for a statement that does not pass this proxy. */
  Connection forStatement() throws SQLException {
    beforeStatement();
    return target();
  }

  boolean hasStatements() {
    return hasStatements;
  }

  private void applyModes() throws SQLException {
    Connection connection = handle.connection();
    if (readOnly != null && readOnly != connection.isReadOnly()) {
      connection.setReadOnly(readOnly);
    }
    readOnly = null;
    if (autoCommit != null && autoCommit != connection.getAutoCommit()) {
      connection.setAutoCommit(autoCommit);
    }
    autoCommit = null;
  }

  private void enlist() throws SQLException {
    Connection connection = handle.connection();
    if (usedOutside && !connection.getAutoCommit()) {
      connection.commit(); // Lazy loading has opened a transaction, in which XA START would fail.
    }
    usedOutside = false;
    previousIsolation =
        DataSourceUtils.prepareConnectionForTransaction(connection, transaction.definition());
    handle.enlist(transaction.unit());
    enlisted = true;
  }

  /** A connection that is first used in a nested transaction gets the savepoints it has missed. */
  private void beforeStatement() throws SQLException {
    if (transaction == null) {
      usedParkedOutside = call() != null;
      return;
    }
    transaction.noteStatement();
    if (!hasStatements) {
      for (String key : transaction.savepoints()) {
        savepoints.put(key, target().setSavepoint(key));
      }
      hasStatements = true;
    }
  }

  void setSavepoint(String key) throws SQLException {
    if (hasStatements) {
      savepoints.put(key, target().setSavepoint(key));
    }
  }

  void rollBackTo(String key) throws SQLException {
    if (savepoints.containsKey(key)) {
      target().rollback(savepoints.get(key));
    }
  }

  void release(String key) throws SQLException {
    Savepoint savepoint = savepoints.remove(key);
    if (savepoint != null) {
      target().releaseSavepoint(savepoint);
    }
  }

  void close() throws SQLException {
    if (transaction != null && !transaction.isEnding()) { // Its successor would not enlist.
      transaction.unit().state().fail(new SQLException(database.resource() + ": the transaction's "
          + "connection was closed: release it with DataSourceUtils.releaseConnection, and keep "
          + "Spring's default for hibernate.connection.handling_mode", "08003"));
    }
    closed = true;
    try {
      if (parked != null) {
        parked.close();
      }
    } finally {
      if (handle != null) {
        handle.connection().close();
      }
    }
  }
}
