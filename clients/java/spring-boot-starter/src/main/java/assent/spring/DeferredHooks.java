package assent.spring;

import assent.internal.integrations.JoinHooks;
import assent.internal.transaction.Cluster;
import assent.internal.transaction.JoinUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/** Runs the afterCommit and afterCompletion hooks of joins, once their callers have decided. */
final class DeferredHooks implements AutoCloseable {
  private final JoinHooks joins = new JoinHooks();
  private final Cluster cluster;

  DeferredHooks(Cluster cluster) {
    this.cluster = cluster;
  }

  /** At the start of a join. */
  Hooks forThisThread() {
    return new Hooks();
  }

  /** The hooks of one join. */
  final class Hooks {
    private final Set<Object> boundBefore =
        Set.copyOf(TransactionSynchronizationManager.getResourceMap().keySet());
    private List<TransactionSynchronization> synchronizations = List.of();

    boolean exist() {
      return TransactionSynchronizationManager.isSynchronizationActive()
          && !TransactionSynchronizationManager.getSynchronizations().isEmpty();
    }

    /** After the join has finished: keeps Spring from reporting a commit to them. */
    void takeSynchronizations() {
      if (TransactionSynchronizationManager.isSynchronizationActive()) {
        synchronizations = TransactionSynchronizationManager.getSynchronizations();
        TransactionSynchronizationManager.clearSynchronization();
        TransactionSynchronizationManager.initSynchronization();
      }
    }

    /** The resources that they have bound move with them, because they unbind those at the end. */
    void runAfterOutcome(JoinUnit join) {
      if (synchronizations.isEmpty()) {
        return;
      }
      Map<Object, Object> bound = new HashMap<>(TransactionSynchronizationManager.getResourceMap());
      bound.keySet().removeAll(boundBefore);
      bound.keySet().forEach(TransactionSynchronizationManager::unbindResource);
      joins.afterOutcome(join, status -> run(bound, status));
    }

    private void run(Map<Object, Object> bound, int status) {
      bound.forEach(TransactionSynchronizationManager::bindResource);
      try {
        if (status == TransactionSynchronization.STATUS_COMMITTED) {
          TransactionSynchronizationUtils.invokeAfterCommit(synchronizations);
        }
      } finally {
        TransactionSynchronizationUtils.invokeAfterCompletion(synchronizations, status);
        bound.keySet().forEach(TransactionSynchronizationManager::unbindResourceIfPossible);
      }
    }
  }

  @Override
  public void close() {
    joins.awaitPending();
    cluster.stopHolding();
  }
}
