package assent.spring;

import assent.AbortedException;
import assent.AssentException;
import assent.internal.transaction.Demarcated;
import assent.internal.transaction.JoinUnit;
import assent.internal.transaction.OutgoingCalls;
import assent.internal.transaction.Unit;
import assent.internal.transaction.UnitState.Phase;
import assent.internal.values.Safeguards;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.TransactionUsageException;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/** One transaction: its unit, and the entity managers and connections that it binds to a thread. */
final class SpringTransaction {
  /** A nested transaction. Two are never equal. */
  private static final class Nested {
    private final String name;
    private final OutgoingCalls.Mark mark;
    private final int foreignStatements;

    Nested(String name, OutgoingCalls.Mark mark, int foreignStatements) {
      this.name = name;
      this.mark = mark;
      this.foreignStatements = foreignStatements;
    }
  }

  private final Unit unit;
  private final Demarcated work; // The unit, or a part of a call.
  private final TransactionDefinition definition;
  private final List<PersistenceUnit.Context> contexts = new ArrayList<>();
  private final Map<Database, ConnectionHolder> holders = new LinkedHashMap<>(); // Without JPA.
  private final List<MemberConnection> connections = new ArrayList<>();
  private final List<Nested> savepoints = new ArrayList<>();
  private final Safeguards safeguards;
  private final Thread thread = Thread.currentThread();
  private final AtomicInteger foreignStatements = new AtomicInteger(); // On other threads.
  private int savepointCount;
  private Unit suspendedScope;
  private boolean rollbackOnly;
  private boolean ending;
  private Throwable error;
  private AbortedException deadlock;
  private RuntimeException notRolledBack; // The error of a commit that may have taken effect.

  SpringTransaction(Unit unit, Demarcated work, TransactionDefinition definition,
      Safeguards safeguards) {
    this.unit = unit;
    this.work = work;
    this.safeguards = safeguards;
    this.definition = definition;
  }

  /** The work of the thread's transactional method in this unit. Null if there is none. */
  static Demarcated runningIn(Unit unit) {
    SpringTransaction transaction = openIn(unit);
    return transaction == null ? null : transaction.work;
  }

  /**
   * That method's connection to the database, or null. A resource may have several pools, of which
   * a transaction uses one.
   */
  static MemberConnection connectionIn(Unit unit, Database database) {
    SpringTransaction transaction = openIn(unit);
    return transaction == null ? null : transaction.connections.stream()
        .filter(one -> one.database().resource().equals(database.resource()))
        .max(Comparator.comparing(MemberConnection::hasStatements)
            .thenComparing(one -> one.database() == database)).orElse(null);
  }

  private static SpringTransaction openIn(Unit unit) {
    for (Object bound : TransactionSynchronizationManager.getResourceMap().values()) {
      if (bound instanceof SpringTransaction one && one.unit == unit && !one.hasEnded()) {
        return one;
      }
    }
    return null;
  }

  Unit unit() {
    return unit;
  }

  TransactionDefinition definition() {
    return definition;
  }

  boolean isEnding() {
    return ending;
  }

  boolean hasEnded() {
    return work.phase().compareTo(Phase.COMMITTED) >= 0;
  }

  void add(PersistenceUnit persistenceUnit) {
    PersistenceUnit.Context context = persistenceUnit.begin(definition);
    contexts.add(context);
    attach(context.connection());
  }

  void add(Database database) {
    MemberConnection connection = new MemberConnection(database);
    ConnectionHolder holder = new ConnectionHolder(connection.proxy(), true);
    holder.setSynchronizedWithTransaction(true);
    if (definition.getTimeout() != TransactionDefinition.TIMEOUT_DEFAULT) {
      holder.setTimeoutInSeconds(definition.getTimeout());
    }
    TransactionSynchronizationManager.bindResource(database, holder);
    holders.put(database, holder);
    attach(connection);
  }

  private void attach(MemberConnection connection) {
    connections.add(connection);
    connection.attach(this);
  }

  /** With one database, Spring's own managers report an outage before the method runs. */
  void connectIfAlone() throws SQLException {
    if (work == unit && connections.size() == 1 && !connections.get(0).database().routes()) {
      connections.get(0).target();
    }
  }

  void suspend() {
    contexts.forEach(PersistenceUnit.Context::suspend);
    holders.keySet().forEach(TransactionSynchronizationManager::unbindResource);
    suspendedScope = Unit.swap(null);
  }

  void resume() {
    Unit.swap(suspendedScope);
    holders.forEach(TransactionSynchronizationManager::bindResource);
    contexts.forEach(PersistenceUnit.Context::resume);
  }

  boolean isRollbackOnly() {
    boolean marked = rollbackOnly;
    for (ConnectionHolder holder : holders.values()) {
      marked |= holder.isRollbackOnly();
    }
    for (PersistenceUnit.Context context : contexts) {
      marked |= context.isRollbackOnly();
    }
    return marked;
  }

  void setRollbackOnly() {
    rollbackOnly = connections.isEmpty(); // Otherwise Spring's holders have the mark.
    holders.values().forEach(ConnectionHolder::setRollbackOnly);
    contexts.forEach(PersistenceUnit.Context::setRollbackOnly);
  }

  void flush() {
    if (contexts.isEmpty()) {
      TransactionSynchronizationUtils.triggerFlush();
    }
    contexts.forEach(PersistenceUnit.Context::flush);
  }

  /** {@code hooksWait}: it is a join, whose hooks will ask the coordinator for the outcome. */
  void commit(boolean hooksWait) {
    ending = true;
    try {
      new CommitChain(work, contexts, hooksWait ? this::ensureBranch : () -> { }).run();
    } catch (RuntimeException | Error e) {
      if (!hasEnded()) {
        noteError(e);
        rollBack();
      } else if (work.phase() == Phase.ABORTED) {
        // With open-in-view, Hibernate 6 would keep the changes for the next transaction.
        contexts.forEach(PersistenceUnit.Context::clear);
      } else if (e instanceof RuntimeException failure) {
        notRolledBack = failure;
      }
      throw e;
    }
  }

  /** At an older leader, a commit without a prepared branch later looks like an abort. */
  private void ensureBranch() throws SQLException {
    if (work instanceof JoinUnit join && !join.learnsOfEveryCommit() && !connections.isEmpty()
        && unit.enlistments().used().isEmpty() && !unit.hasFailed()) {
      try (Statement statement = connections.get(0).target().createStatement()) {
        statement.execute("SELECT 1");
      }
    }
  }

  /** The reason for the rollback that follows. */
  void noteError(Throwable cause) {
    error = cause;
  }

  /** Spring may call it after a failed commit. If it returns, the hooks learn of a rollback. */
  void rollBack() {
    ending = true;
    try {
      contexts.forEach(PersistenceUnit.Context::rollBack);
    } finally {
      rollBackUnit();
    }
    if (notRolledBack != null) {
      throw notRolledBack;
    }
  }

  private void rollBackUnit() {
    try {
      if (!hasEnded()) {
        work.rollBack(error);
      }
    } catch (AbortedException victim) {
      deadlock = victim;
    } catch (AssentException e) {
      throw new TransactionSystemException(e.getMessage(), e);
    }
  }

  /** Throws if the error was only the effect of a deadlock across databases. */
  void throwIfDeadlockVictim() {
    if (deadlock != null) {
      throw deadlock;
    }
  }

  void cleanUp() {
    connections.forEach(MemberConnection::detach);
    holders.forEach((database, holder) -> {
      TransactionSynchronizationManager.unbindResourceIfPossible(database);
      DataSourceUtils.releaseConnection(holder.getConnection(), null);
    });
    contexts.forEach(PersistenceUnit.Context::cleanUp);
  }

  /** The names of the open savepoints, oldest first. */
  List<String> savepoints() {
    return savepoints.stream().map(nested -> nested.name).toList();
  }

  void noteStatement() {
    if (Thread.currentThread() != thread) {
      foreignStatements.incrementAndGet();
    }
  }

  Object createSavepoint() {
    if (isRollbackOnly()) {
      throw new CannotCreateTransactionException(
          "a transaction that is marked for rollback can't have a savepoint");
    }
    Nested nested = new Nested(ConnectionHolder.SAVEPOINT_NAME_PREFIX + ++savepointCount,
        unit.outgoingCalls().mark(), foreignStatements.get());
    try {
      for (MemberConnection connection : connections) {
        connection.setSavepoint(nested.name);
      }
    } catch (SQLException e) {
      throw new CannotCreateTransactionException("could not create a savepoint", e);
    }
    savepoints.add(nested);
    return nested;
  }

  void rollBackTo(Object savepoint) {
    int index = savepoints.indexOf(savepoint);
    if (index < 0) {
      throw new TransactionUsageException("the savepoint does not exist in this transaction");
    }
    Nested nested = savepoints.get(index);
    savepoints.subList(index + 1, savepoints.size()).clear();
    try {
      for (MemberConnection connection : connections) {
        connection.rollBackTo(nested.name);
      }
    } catch (SQLException e) {
      unit.state().fail(e); // Some databases may have kept the nested work.
      throw new TransactionSystemException("could not roll back to a savepoint", e);
    }
    rollbackOnly = false;
    holders.values().forEach(ConnectionHolder::resetRollbackOnly);
    unit.outgoingCalls().noteRollback(nested.mark);
    if (nested.foreignStatements != foreignStatements.get() && safeguards.apply(
        "The rollback of a nested transaction has undone a statement of another thread")) {
      unit.state().fail(new IllegalStateException("a nested transaction was rolled back, and with "
          + "it a statement of another thread: keep the transaction's connection on its thread"));
    }
  }

  void release(Object savepoint) {
    int index = savepoints.indexOf(savepoint);
    if (index < 0) {
      return;
    }
    Nested nested = savepoints.get(index);
    savepoints.subList(index, savepoints.size()).clear();
    try {
      for (MemberConnection connection : connections) {
        connection.release(nested.name);
      }
    } catch (SQLException e) {
      throw new TransactionSystemException("could not release a savepoint", e);
    }
  }
}
