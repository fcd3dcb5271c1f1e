package assent.jakarta;

import assent.AssentClient;
import assent.AssentException;
import assent.InvalidRequestException;
import assent.TransactionOptions;
import assent.internal.branch.Modes;
import assent.internal.integrations.JtaRequests;
import assent.internal.integrations.SpringAttributes;
import assent.internal.transaction.RootUnit;
import assent.internal.transaction.Unit;
import assent.internal.transaction.UnitState.Phase;
import assent.internal.values.Checks;
import jakarta.transaction.HeuristicMixedException;
import jakarta.transaction.HeuristicRollbackException;
import jakarta.transaction.InvalidTransactionException;
import jakarta.transaction.NotSupportedException;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.SystemException;
import jakarta.transaction.Transaction;
import jakarta.transaction.TransactionManager;
import jakarta.transaction.TransactionSynchronizationRegistry;
import jakarta.transaction.UserTransaction;
import java.time.Duration;
import java.util.Objects;

/**
 * A JTA transaction manager that keeps no log: the coordinators store its decisions, and agents
 * recover its branches. One object serves as all three JTA interfaces. Its resources are the
 * connections of each {@link assent.AssentDataSource} of the same client.
 */
public final class AssentTransactionManager
    implements TransactionManager, UserTransaction, TransactionSynchronizationRegistry {

  private final AssentClient client;
  private final TransactionOptions defaults;
  private final ThreadLocal<Duration> timeout = new ThreadLocal<>();

  /** A transaction that uses only one PostgreSQL connection commits in one phase. */
  public AssentTransactionManager(AssentClient client) {
    this(client, TransactionOptions.DEFAULT.onePhase(true));
  }

  /** The options apply to every transaction. JTA does not retry, so retryFor has no effect. */
  public AssentTransactionManager(AssentClient client, TransactionOptions options) {
    if (!options.key().isEmpty()) {
      throw new InvalidRequestException("the options have a key, with which only one transaction "
          + "could commit: pass it to AssentClient.run instead");
    }
    this.client = Checks.present("client", client);
    this.defaults = options;
  }

  @Override
  public void begin() throws NotSupportedException, SystemException {
    Unit current = Unit.current();
    if (current != null && !current.state().hasEnded()) {
      throw new NotSupportedException("this thread is already in " + current + ", and nested "
          + "transactions are not supported: suspend it first, or use a savepoint");
    }
    try {
      RootUnit unit =
          client.newUnit(timeout.get() == null ? defaults : defaults.timeout(timeout.get()));
      if (!SpringAttributes.areSet()) { // Otherwise they are those of an outer transaction.
        unit.enlistments().setModes(() -> SpringAttributes.modes(unit.isLocalFirst()));
      }
      unit.beginForJta();
    } catch (AssentException e) {
      throw JtaTransaction.because(new SystemException(e.getMessage()), e);
    }
  }

  /**
   * Commits the thread's transaction.
   *
   * @throws SystemException if the outcome is unknown; its cause has the gtrid
   */
  @Override
  public void commit() throws RollbackException, HeuristicMixedException,
      HeuristicRollbackException, SystemException {
    JtaTransaction transaction = required();
    try {
      transaction.commit();
    } finally {
      leave(transaction.unit());
    }
  }

  @Override
  public void rollback() throws SystemException {
    JtaTransaction transaction = required();
    try {
      transaction.rollback();
    } finally {
      leave(transaction.unit());
    }
  }

  /** Another thread may have ended it. */
  private static void leave(Unit unit) {
    if (Unit.current() == unit && unit.state().hasEnded()) {
      Unit.swap(null);
    }
  }

  @Override
  public Transaction suspend() {
    Unit suspended = Unit.swap(null);
    return suspended == null ? null : new JtaTransaction(suspended);
  }

  @Override
  public void resume(Transaction transaction) throws InvalidTransactionException {
    if (Unit.current() != null) {
      throw new IllegalStateException(
          "this thread is already in " + Unit.current() + ": suspend it first");
    }
    if (transaction == null) { // As returned by suspend() outside a transaction.
      return;
    }
    if (!(transaction instanceof JtaTransaction ours) || ours.unit().state().hasEnded()) {
      throw new InvalidTransactionException(
          transaction + " has ended, or does not belong to this transaction manager");
    }
    Unit.swap(ours.unit());
  }

  /** Applies to the transactions that this thread begins. Zero restores the default. */
  @Override
  public void setTransactionTimeout(int seconds) throws SystemException {
    if (seconds < 0 || seconds > Duration.ofDays(1).toSeconds()) {
      throw new SystemException("the timeout is " + seconds + " s: pass 1 to 86400, or 0 for the "
          + "default");
    }
    timeout.set(seconds == 0 ? null : Duration.ofSeconds(seconds));
  }

  @Override
  public Transaction getTransaction() {
    Unit current = current();
    return current == null ? null : new JtaTransaction(current);
  }

  @Override
  public int getStatus() {
    Unit current = current();
    if (current == null) {
      return Status.STATUS_NO_TRANSACTION;
    }
    // Spring asks this before it joins a transaction that it has not begun. The attributes of a
    // method that only participates must not apply to the whole transaction.
    if (!SpringAttributes.areSet()) {
      current.enlistments().setModes(() -> Modes.UNCHANGED);
    }
    return JtaTransaction.status(current.state().phase());
  }

  @Override
  public int getTransactionStatus() {
    return getStatus();
  }

  @Override
  public void setRollbackOnly() {
    required().setRollbackOnly();
  }

  @Override
  public boolean getRollbackOnly() {
    Phase phase = required().unit().state().phase();
    return phase == Phase.ROLLBACK_ONLY || phase == Phase.ROLLING_BACK
        || phase == Phase.ABORTED;
  }

  @Override
  public Object getTransactionKey() {
    return getTransaction();
  }

  @Override
  public void putResource(Object key, Object value) {
    required().unit().callbacks().resources().put(Objects.requireNonNull(key, "key"), value);
  }

  @Override
  public Object getResource(Object key) {
    return required().unit().callbacks().resources().get(Objects.requireNonNull(key, "key"));
  }

  @Override
  public void registerInterposedSynchronization(Synchronization synchronization) {
    required().register(synchronization, true);
  }

  private Unit current() {
    return JtaRequests.check(Unit.current(), client.cluster().safeguards());
  }

  private JtaTransaction required() {
    Unit current = current();
    if (current == null) {
      throw new IllegalStateException("this thread has no transaction: call begin() first");
    }
    return new JtaTransaction(current);
  }
}
