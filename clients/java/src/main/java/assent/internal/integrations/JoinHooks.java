package assent.internal.integrations;

import assent.Result;
import assent.internal.transaction.JoinOutcome;
import assent.internal.transaction.JoinUnit;
import assent.internal.transport.Background;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import org.springframework.transaction.support.TransactionSynchronization;

/** Runs Spring's hooks of finished joins on other threads, once their callers have decided. */
public final class JoinHooks {
  /** It is short, because the caller may be waiting for this process to exit. */
  private static final int STOP_SECONDS = 5;

  private final Map<Object, CompletableFuture<Integer>> lastHooks = new ConcurrentHashMap<>();
  private final Executor threads;

  public JoinHooks() {
    CustomizableThreadFactory factory = new CustomizableThreadFactory("assent-hooks-");
    factory.setDaemon(true);
    threads = Executors.newCachedThreadPool(factory);
  }

  /**
   * The hook receives a status of TransactionSynchronization. The hooks of one join run in order.
   */
  public void afterOutcome(JoinUnit join, IntConsumer hook) {
    CompletableFuture<Integer> added = lastHooks.compute(join.hookQueue(), (same, last) ->
        (last != null ? last
            : join.holdEnded().handleAsync((result, failure) -> awaitStatus(join), threads))
            .thenApplyAsync(status -> run(hook, status), threads));
    added.thenRun(() -> lastHooks.remove(join.hookQueue(), added));
  }

  private static int run(IntConsumer hook, int status) {
    try {
      hook.accept(status);
    } catch (RuntimeException | Error e) {
      Background.LOG.log(System.Logger.Level.ERROR, "a hook of a joined transaction failed", e);
    }
    return status;
  }

  private static int awaitStatus(JoinUnit join) {
    Result result;
    try {
      result = JoinOutcome.await(join);
    } catch (RuntimeException e) {
      return unknown(join, e.getMessage());
    }
    if (result.heuristic() || !result.committed() && !result.aborted()) {
      return unknown(join, "its outcome is " + result);
    }
    return result.committed() ? TransactionSynchronization.STATUS_COMMITTED
        : TransactionSynchronization.STATUS_ROLLED_BACK;
  }

  private static int unknown(JoinUnit join, String why) {
    Background.LOG.log(System.Logger.Level.WARNING,
        "the commit and rollback hooks of " + join + " do not run: " + why);
    return TransactionSynchronization.STATUS_UNKNOWN;
  }

  /** Waits for the hooks that have not run, when the application stops. */
  public void awaitPending() {
    boolean done = CompletableFuture.allOf(lastHooks.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> true).completeOnTimeout(false, STOP_SECONDS, TimeUnit.SECONDS).join();
    if (!done) {
      Background.LOG.log(System.Logger.Level.WARNING,
          "the application stops before the hooks of some joined transactions have run");
    }
  }
}
