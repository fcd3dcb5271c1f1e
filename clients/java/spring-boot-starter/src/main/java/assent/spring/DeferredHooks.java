package assent.spring;

import assent.internal.integrations.JoinHooks;
import assent.internal.transaction.Cluster;
import assent.internal.transaction.JoinUnit;
import assent.internal.transaction.ResumedJoin;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.task.TaskDecorator;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/** Runs the afterCommit and afterCompletion hooks of joins, once their callers have decided. */
final class DeferredHooks implements AutoCloseable {
  private final JoinHooks joins = new JoinHooks();
  private final Cluster cluster;
  private final ObjectProvider<TaskDecorator> decorators;

  DeferredHooks(Cluster cluster, ObjectProvider<TaskDecorator> decorators) {
    this.decorators = decorators;
    this.cluster = cluster;
  }

  /** At the start of a join, or of a transaction inside a call. */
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
      if (join instanceof ResumedJoin call) {
        call.noteHook();
      }
      afterOutcome(join, status -> run(bound, status));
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

  /** The hook gets the thread's context, and a status of TransactionSynchronization. */
  void afterOutcome(JoinUnit join, IntConsumer hook) {
    AtomicInteger outcome = new AtomicInteger();
    Runnable task = withContext(() -> InheritedTransaction.runIn(null, () -> {
      hook.accept(outcome.get()); // A decorator may have passed the transaction on.
      return null;
    }));
    joins.afterOutcome(join, status -> {
      boolean undone = join instanceof ResumedJoin call && call.isUndone();
      outcome.set(undone ? TransactionSynchronization.STATUS_ROLLED_BACK : status);
      task.run();
    });
  }

  /** Gives a task the request's context, and the state that the application passes to its tasks. */
  private Runnable withContext(Runnable task) {
    Runnable decorated = new RequestContext().decorate(task);
    for (TaskDecorator decorator : decorators.orderedStream().toList()) {
      decorated = decorator.decorate(decorated);
    }
    return decorated;
  }

  @Override
  public void close() {
    cluster.stopParking();
    joins.awaitPending();
    cluster.stopHolding();
  }
}
