package assent.jakarta;

import assent.AbortedException;
import assent.AssentException;
import assent.HeuristicException;
import assent.internal.transaction.Callbacks;
import assent.internal.transaction.Unit;
import assent.internal.transaction.UnitState.Phase;
import jakarta.transaction.HeuristicMixedException;
import jakarta.transaction.HeuristicRollbackException;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.SystemException;
import jakarta.transaction.Transaction;
import javax.transaction.xa.XAResource;

/** The JTA view of a unit. Two views of one unit are equal. */
record JtaTransaction(Unit unit) implements Transaction {
  private static final String END_OF_SPRING_METHOD =
      "org.springframework.transaction.jta.JtaAfterCompletionSynchronization";

  static int status(Phase phase) {
    return switch (phase) {
      case ACTIVE -> Status.STATUS_ACTIVE;
      case ROLLBACK_ONLY -> Status.STATUS_MARKED_ROLLBACK;
      case PREPARING -> Status.STATUS_PREPARING;
      case ROLLING_BACK -> Status.STATUS_ROLLING_BACK;
      case COMMITTED -> Status.STATUS_COMMITTED;
      case ABORTED -> Status.STATUS_ROLLEDBACK;
      case UNKNOWN -> Status.STATUS_UNKNOWN;
    };
  }

  static <T extends Exception> T because(T error, Throwable cause) {
    error.initCause(cause);
    return error;
  }

  @Override
  public void commit() throws RollbackException, HeuristicMixedException,
      HeuristicRollbackException, SystemException {
    if (unit.state().phase() == Phase.ABORTED) {
      throw new RollbackException(unit + " has been rolled back");
    }
    checkDemarcation();
    try {
      unit.finish();
    } catch (AbortedException e) {
      throw because(new RollbackException(e.getMessage()), e);
    } catch (HeuristicException e) {
      if (e.rolledBack()) {
        throw because(new HeuristicRollbackException(e.getMessage()), e);
      }
      throw because(new HeuristicMixedException(e.getMessage()), e);
    } catch (AssentException e) {
      throw because(new SystemException(e.getMessage()), e);
    }
  }

  @Override
  public void rollback() throws SystemException {
    if (unit.state().phase() == Phase.ABORTED) {
      return;
    }
    checkDemarcation();
    try {
      unit.rollBack(null);
    } catch (AssentException e) {
      throw because(new SystemException(e.getMessage()), e);
    }
    if (unit.state().phase() != Phase.ABORTED) {
      throw new SystemException(unit + " could not be rolled back: another process committed it");
    }
  }

  private void checkDemarcation() {
    if (!unit.isDemarcatedByJta()) {
      throw new SecurityException(unit + " belongs to AssentClient.run or join, which ends it: "
          + "return from the work, or call setRollbackOnly()");
    }
  }

  @Override
  public int getStatus() {
    return status(unit.state().phase());
  }

  @Override
  public void setRollbackOnly() {
    unit.state().setRollbackOnly();
  }

  @Override
  public void registerSynchronization(Synchronization synchronization) throws RollbackException {
    if (unit.state().phase() == Phase.ROLLBACK_ONLY) {
      throw new RollbackException(unit + " is marked for rollback");
    }
    register(synchronization, false);
  }

  /**
   * In a transaction that Spring did not begin, each transactional method has its own Hibernate
   * session, which is flushed only at the commit. The next method would read old rows, and
   * overwrite those changes. So the sessions are also flushed when Spring ends a method.
   *
   * <p>That is skipped if all sessions outlive the method. Hibernate runs its actions before
   * completion only once, so Envers would not audit the later changes of such a session.
   */
  void register(Synchronization synchronization, boolean interposed) {
    unit.callbacks().add(new Callbacks.Callback(synchronization::beforeCompletion,
        phase -> synchronization.afterCompletion(status(phase))), interposed);
    String type = synchronization.getClass().getName();
    if (type.startsWith("org.hibernate.")) {
      unit.callbacks().addFlush(synchronization::beforeCompletion);
    } else if (type.equals(END_OF_SPRING_METHOD)
        && unit.callbacks().flushesAdded() > SpringSessions.lasting()) {
      unit.flushEarly();
    }
  }

  /** Always refuses, and prevents the commit: after a crash nothing would recover that resource. */
  @Override
  public boolean enlistResource(XAResource resource) throws SystemException {
    if (unit.state().hasEnded()) {
      throw new IllegalStateException(unit + " has ended");
    }
    SystemException refusal = new SystemException(resource.getClass().getName() + " can't be "
        + "enlisted, because no Assent agent can recover it. For PostgreSQL, MariaDB and MySQL, "
        + "wrap a plain DataSource in AssentDataSource; for other systems, use an outbox table");
    unit.state().fail(refusal);
    throw refusal;
  }

  /** Always false, because no XAResource is ever enlisted. */
  @Override
  public boolean delistResource(XAResource resource, int flag) {
    return false;
  }

  @Override
  public String toString() {
    return unit.toString();
  }
}
