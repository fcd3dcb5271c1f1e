package assent.spring;

import assent.Abort;
import assent.AbortCause;
import assent.AbortedException;
import assent.AssentClient;
import assent.AssentException;
import assent.InvalidRequestException;
import assent.TransactionOptions;
import assent.internal.branch.Modes;
import assent.internal.transaction.Boundary;
import assent.internal.transaction.JoinUnit;
import assent.internal.transaction.ResumedJoin;
import assent.internal.transaction.RootUnit;
import assent.internal.transaction.SnapshotUnit;
import assent.internal.transaction.Unit;
import assent.internal.values.Safeguards;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.NestedTransactionNotSupportedException;
import org.springframework.transaction.SavepointManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.SmartTransactionObject;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The transaction manager for all data sources and entity manager factories that are Assent
 * resources. With one database it behaves as JpaTransactionManager or JdbcTransactionManager does.
 */
@SuppressWarnings("serial")
public final class AssentPlatformTransactionManager extends AbstractPlatformTransactionManager
    implements ResourceTransactionManager {

  /** For AssentClient.run and join, which supply the unit. */
  private static final class GivenUnit extends DefaultTransactionDefinition {
    private final Unit unit;

    GivenUnit(Unit unit) {
      super(PROPAGATION_REQUIRES_NEW);
      this.unit = unit;
    }
  }

  private final AssentClient client;
  private final List<PersistenceUnit> persistenceUnits;
  private final List<Database> databases;
  private final List<Database> withoutJpa;
  private final DeferredHooks deferredHooks;

  AssentPlatformTransactionManager(AssentClient client, List<Database> databases,
      List<PersistenceUnit> persistenceUnits, DeferredHooks deferredHooks) {
    this.client = client;
    this.persistenceUnits = persistenceUnits;
    this.databases = databases;
    this.withoutJpa = databases.stream().filter(database -> persistenceUnits.stream()
        .noneMatch(unit -> unit.database() == database)).toList();
    this.deferredHooks = deferredHooks;
    setNestedTransactionAllowed(persistenceUnits.isEmpty());
  }

  @Override
  public Object getResourceFactory() {
    if (!persistenceUnits.isEmpty()) {
      return persistenceUnits.get(0).getResourceFactory();
    }
    return withoutJpa.isEmpty() ? client : withoutJpa.get(0).getWrappedObject();
  }

  /** Whether the thread is in a transaction of this class, or in the hooks after its end. */
  static boolean isBoundToThread() {
    return TransactionSynchronizationManager.getResourceMap().values().stream()
        .anyMatch(SpringTransaction.class::isInstance);
  }

  /** See {@link Boundary#begin}. */
  Boundary.Begun beginGiven(Unit unit) {
    return unit instanceof ResumedJoin call ? beginCall(call) : begin(unit, new GivenUnit(unit));
  }

  /** A request has only its own transactions. The work of AssentClient.join is one. */
  private Boundary.Begun beginCall(ResumedJoin call) {
    Boundary.Begun whole = Boundary.DIRECT.begin(call);
    try {
      call.state().work(() -> {
        refuseSecondLevelCache();
        refuseUnguardedPools();
        return null;
      });
      call.emulateAutoCommit();
      return call.isRequest() ? whole : whole.around(begin(call, new GivenUnit(call)));
    } catch (RuntimeException | Error e) {
      whole.rollBack().accept(e);
      throw e;
    }
  }

  private Boundary.Begun begin(Unit unit, GivenUnit definition) {
    TransactionStatus status;
    try {
      status = getTransaction(definition);
    } catch (TransactionException e) {
      throw asClientError(e, unit);
    }
    SpringTransaction transaction = of((DefaultTransactionStatus) status).transaction;
    return new Boundary.Begun(() -> endGiven(transaction, () -> commit(status)), error -> {
      transaction.noteError(error);
      endGiven(transaction, () -> rollback(status));
    });
  }

  private static void endGiven(SpringTransaction transaction, Runnable end) {
    try {
      end.run();
    } catch (TransactionException e) {
      throw asClientError(e, transaction.unit());
    } finally {
      transaction.throwIfDeadlockVictim();
    }
  }

  /** AssentClient.run and join report outcomes by their own exceptions. */
  private static RuntimeException asClientError(TransactionException error, Unit unit) {
    if (error.getCause() instanceof AssentException ours) {
      return ours;
    }
    return !(error instanceof UnexpectedRollbackException) ? error
        : new AbortedException(unit.transaction().gtrid(),
            new Abort(AbortCause.CLIENT_ROLLBACK, error.getMessage()), error);
  }

  @Override
  protected Object doGetTransaction() {
    return new TransactionObject(
        (SpringTransaction) TransactionSynchronizationManager.getResource(this));
  }

  @Override
  protected boolean isExistingTransaction(Object object) {
    return ((TransactionObject) object).transaction != null;
  }

  @Override
  protected void doBegin(Object object, TransactionDefinition definition) {
    TransactionObject target = (TransactionObject) object;
    target.outer = Unit.current();
    ResumedJoin call =
        target.outer instanceof ResumedJoin join && client.cluster().owns(join) ? join : null;
    if (call == null && target.outer != null && !target.outer.state().hasEnded()
        && !(target.outer instanceof SnapshotUnit)) {
      throw new IllegalTransactionStateException("this thread is already in " + target.outer
          + " of another transaction manager: use only the one of the starter");
    }
    if (target.insideAnother) {
      checkInsideAnother(definition);
    }
    DefaultTransactionDefinition resolved = new DefaultTransactionDefinition(definition);
    resolved.setTimeout(determineTimeout(definition));
    SpringTransaction transaction = null;
    try {
      Safeguards safeguards = client.cluster().safeguards();
      if (call != null && !call.state().hasEnded()
          && (definition.isReadOnly() || !isIndependent(definition))) {
        transaction =
            new SpringTransaction(call, call.beginInner(modesOf(definition)), resolved, safeguards);
      } else {
        Unit unit = definition instanceof GivenUnit given ? begin(given.unit) : begin(resolved);
        transaction = new SpringTransaction(unit, unit, resolved, safeguards);
      }
      if (transaction.unit() instanceof JoinUnit) {
        refuseSecondLevelCache();
        target.hooks = deferredHooks.forThisThread();
      }
      persistenceUnits.forEach(transaction::add);
      withoutJpa.forEach(transaction::add);
      transaction.connectIfAlone();
    } catch (SQLException | RuntimeException | Error e) {
      abandon(transaction, target.outer, e);
      throw e instanceof TransactionException known ? known
          : new CannotCreateTransactionException("could not begin a transaction: " + e, e);
    }
    target.transaction = transaction;
    TransactionSynchronizationManager.bindResource(this, transaction);
  }

  private static Modes modesOf(TransactionDefinition definition) {
    int level = definition.getIsolationLevel();
    return new Modes(level == TransactionDefinition.ISOLATION_DEFAULT ? null : level,
        definition.isReadOnly());
  }

  /** Only REQUIRES_NEW shows that the application expects a separate commit. */
  private static boolean isIndependent(TransactionDefinition definition) {
    return !(definition instanceof GivenUnit)
        && definition.getPropagationBehavior() == TransactionDefinition.PROPAGATION_REQUIRES_NEW;
  }

  private void checkInsideAnother(TransactionDefinition definition) {
    if (!isIndependent(definition) && client.cluster().safeguards().apply("A transaction has begun "
        + "inside one of another transaction manager, and so commits apart from it")) {
      throw new IllegalTransactionStateException("this thread is in a transaction of another "
          + "transaction manager, whose rollback would not undo this one: use the starter's "
          + "manager for both, or begin this one with the propagation REQUIRES_NEW");
    }
  }

  /** Spring also calls it for a method that only participates, whose label then counts. */
  @Override
  protected void prepareSynchronization(DefaultTransactionStatus status,
      TransactionDefinition definition) {
    super.prepareSynchronization(status, definition);
    InheritedTransaction.noteMethod(status, definition);
    if (status.hasTransaction() && DistributedTransactionTemplate.isDeclared(definition)
        && of(status).transaction.unit() instanceof RootUnit root) {
      root.setPromotable(true);
    }
    if (Unit.current() instanceof JoinUnit join && !status.isNewTransaction()) {
      noteMethodIn(join, status, definition);
    }
  }

  private void noteMethodIn(JoinUnit join, DefaultTransactionStatus status,
      TransactionDefinition definition) {
    if (!(join instanceof ResumedJoin) && join.isRequest()) {
      client.cluster().safeguards().apply("A request in a caller's transaction is one Spring "
          + "transaction, so its @Transactional methods lose readOnly, isolation and their flush");
    } else if (status.isNewSynchronization() && !definition.isReadOnly()
        && definition.getPropagationBehavior() == TransactionDefinition.PROPAGATION_NOT_SUPPORTED) {
      Unit.swap(null); // Spring has no transaction to suspend.
      TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
        @Override
        public void afterCompletion(int outcome) {
          Unit.swap(join);
        }
      });
    }
  }

  private static Unit begin(Unit unit) {
    unit.begin();
    return unit;
  }

  private Unit begin(TransactionDefinition definition) {
    // In Spring a timeout of zero expires immediately, which its connection holders enforce.
    RootUnit unit = client.newUnit(definition.getTimeout() <= 0 ? TransactionOptions.DEFAULT
        : TransactionOptions.DEFAULT.timeout(Duration.ofSeconds(definition.getTimeout())));
    unit.setPromotable(!client.cluster().safeguards().areOn());
    unit.beginForJta();
    return unit;
  }

  private void refuseSecondLevelCache() {
    if (persistenceUnits.stream().anyMatch(PersistenceUnit::hasSecondLevelCache)) {
      throw new InvalidRequestException("a service with Hibernate's second-level cache can't join "
          + "a transaction, because it would cache changes before they are committed: set "
          + "hibernate.cache.use_second_level_cache to false");
    }
  }

  /** A statement outside a Spring transaction would commit separately. */
  private void refuseUnguardedPools() {
    for (Database database : databases) {
      if (!database.isGuarded()) {
        throw new InvalidRequestException("the DataSource bean of " + database.resource()
            + " allows no proxy, so this service can't join a transaction: wrap the pool in a "
            + "DelegatingDataSource");
      }
    }
  }

  private static void abandon(SpringTransaction transaction, Unit outer, Throwable cause) {
    try {
      if (transaction != null) {
        transaction.noteError(cause);
        try {
          transaction.rollBack();
        } finally {
          transaction.cleanUp();
        }
      }
    } finally {
      Unit.swap(outer);
    }
  }

  @Override
  protected Object doSuspend(Object object) {
    TransactionObject target = (TransactionObject) object;
    target.transaction.suspend();
    target.transaction = null;
    return TransactionSynchronizationManager.unbindResource(this);
  }

  @Override
  protected void doResume(Object object, Object suspended) {
    TransactionSynchronizationManager.bindResource(this, suspended);
    ((SpringTransaction) suspended).resume();
  }

  /** As in Spring's own managers, which differ in whether beforeCommit is then called. */
  @Override
  protected boolean shouldCommitOnGlobalRollbackOnly() {
    return !persistenceUnits.isEmpty();
  }

  @Override
  protected void doCommit(DefaultTransactionStatus status) {
    TransactionObject target = of(status);
    if (target.isRollbackOnly()) {
      target.transaction.rollBack();
      throw new UnexpectedRollbackException(
          "the transaction was rolled back, because it was marked for rollback");
    }
    target.transaction.commit(target.hooks != null && target.hooks.exist());
    if (target.hooks != null) {
      target.hooks.takeSynchronizations();
    }
  }

  @Override
  protected void doRollback(DefaultTransactionStatus status) {
    of(status).transaction.rollBack();
  }

  @Override
  protected void doSetRollbackOnly(DefaultTransactionStatus status) {
    TransactionObject target = of(status);
    target.transaction.setRollbackOnly();
    // In a test's own transaction, this method stands for one that has rolled back.
    target.transaction.unit().state().messages().undoSince(target.messagesMark);
  }

  @Override
  protected void doCleanupAfterCompletion(Object object) {
    TransactionObject target = (TransactionObject) object;
    TransactionSynchronizationManager.unbindResource(this);
    try {
      target.transaction.cleanUp();
    } finally {
      Unit.swap(target.outer);
      if (target.hooks != null) {
        target.hooks.runAfterOutcome((JoinUnit) target.transaction.unit());
      }
    }
  }

  private static TransactionObject of(DefaultTransactionStatus status) {
    return (TransactionObject) status.getTransaction();
  }

  /** Spring's state for each transactional method, including those that only participate. */
  private final class TransactionObject implements SmartTransactionObject, SavepointManager {
    private final boolean insideAnother; // A transaction of another manager.
    private final long messagesMark;
    private SpringTransaction transaction;
    private Unit outer;
    private DeferredHooks.Hooks hooks; // Only in a join.

    TransactionObject(SpringTransaction transaction) {
      this.transaction = transaction;
      messagesMark = transaction == null ? 0 : transaction.unit().state().messages().mark();
      // Spring clears these before doBegin.
      insideAnother = transaction == null
          && TransactionSynchronizationManager.isActualTransactionActive()
          && TransactionSynchronizationManager.isSynchronizationActive();
    }

    @Override
    public boolean isRollbackOnly() {
      return transaction.isRollbackOnly();
    }

    @Override
    public void flush() {
      transaction.flush();
    }

    @Override
    public Object createSavepoint() {
      if (!persistenceUnits.isEmpty() || !isNestedTransactionAllowed()) {
        throw new NestedTransactionNotSupportedException("savepoints are turned off, or the "
            + "application uses JPA, whose entities they would not restore: use REQUIRES_NEW");
      }
      return transaction.createSavepoint();
    }

    @Override
    public void rollbackToSavepoint(Object savepoint) {
      transaction.rollBackTo(savepoint);
    }

    @Override
    public void releaseSavepoint(Object savepoint) {
      transaction.release(savepoint);
    }
  }
}
