package assent.spring;

import assent.AssentClient;
import assent.AssentException;
import assent.Result;
import assent.internal.transaction.Queries;
import assent.internal.transaction.Unit;
import assent.internal.transport.Background;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/** Runs the afterCommit and afterCompletion hooks of joins, once their callers have decided. */
final class DeferredHooks implements AutoCloseable {
  /** It is short, because the caller may be waiting for this process to exit. */
  private static final int CLOSE_SECONDS = 5;

  private final AssentClient client;
  private final ExecutorService threads;

  DeferredHooks(AssentClient client) {
    this.client = client;
    CustomizableThreadFactory factory = new CustomizableThreadFactory("assent-hooks-");
    factory.setDaemon(true);
    threads = Executors.newCachedThreadPool(factory);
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

    /** After the join has finished: keeps Spring from reporting a commit to them. */
    void takeSynchronizations() {
      if (TransactionSynchronizationManager.isSynchronizationActive()) {
        synchronizations = TransactionSynchronizationManager.getSynchronizations();
        TransactionSynchronizationManager.clearSynchronization();
        TransactionSynchronizationManager.initSynchronization();
      }
    }

    /** The resources that they have bound move with them, because they unbind those at the end. */
    void runAfterOutcome(Unit join) {
      if (synchronizations.isEmpty()) {
        return;
      }
      Map<Object, Object> bound = new HashMap<>(TransactionSynchronizationManager.getResourceMap());
      bound.keySet().removeAll(boundBefore);
      bound.keySet().forEach(TransactionSynchronizationManager::unbindResource);
      try {
        threads.execute(() -> run(bound, awaitStatus(join)));
      } catch (RejectedExecutionException closed) {
        run(bound, unknown(join, "the application is stopping"));
      }
    }

    private void run(Map<Object, Object> bound, int status) {
      bound.forEach(TransactionSynchronizationManager::bindResource);
      try {
        if (status == TransactionSynchronization.STATUS_COMMITTED) {
          TransactionSynchronizationUtils.invokeAfterCommit(synchronizations);
        }
      } catch (RuntimeException e) {
        Background.LOG.log(System.Logger.Level.ERROR, "afterCommit failed", e);
      } finally {
        TransactionSynchronizationUtils.invokeAfterCompletion(synchronizations, status);
        bound.keySet().forEach(TransactionSynchronizationManager::unbindResourceIfPossible);
      }
    }
  }

  private int awaitStatus(Unit join) {
    Result result;
    try {
      result = Queries.awaitApplied(client.cluster(), join);
    } catch (AssentException e) {
      return unknown(join, e.getMessage());
    }
    if (result.heuristic() || !result.committed() && !result.aborted()) {
      return unknown(join, "its outcome is " + result);
    }
    return result.committed() ? TransactionSynchronization.STATUS_COMMITTED
        : TransactionSynchronization.STATUS_ROLLED_BACK;
  }

  private static int unknown(Unit join, String why) {
    Background.LOG.log(System.Logger.Level.WARNING,
        "the commit and rollback hooks of " + join + " do not run: " + why);
    return TransactionSynchronization.STATUS_UNKNOWN;
  }

  @Override
  public void close() {
    threads.shutdown();
    try {
      if (!threads.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
        Background.LOG.log(System.Logger.Level.WARNING,
            "the application stops before the hooks of some joined transactions have run");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    threads.shutdownNow();
  }
}
