package assent.internal.transport;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/** A client's threads. They are daemons, and so do not keep the JVM alive. */
public final class Background implements AutoCloseable {
  public static final System.Logger LOG = System.getLogger("assent");

  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(daemons("assent-timer"));
  private final ExecutorService workers = Executors.newCachedThreadPool(daemons("assent-worker"));

  private static ThreadFactory daemons(String name) {
    return Thread.ofPlatform().name(name).daemon().inheritInheritableThreadLocals(false).factory();
  }

  /** Runs a task, which may block, after the delay. Does nothing once closed. */
  public void later(Duration delay, Runnable task) {
    try {
      timer.schedule(() -> workers.execute(task), delay.toNanos(), NANOSECONDS);
    } catch (RejectedExecutionException closed) {
      LOG.log(System.Logger.Level.DEBUG, "a task was dropped because the client is closed");
    }
  }

  /** Repeats a task, with this pause between its runs. */
  public void every(Duration pause, Runnable task) {
    later(pause, () -> {
      try {
        task.run();
      } finally {
        every(pause, task);
      }
    });
  }

  /**
   * Applies a step to all items concurrently. Returns or throws only after every step has ended.
   */
  public <T> void together(List<T> items, Consumer<T> step) {
    List<CompletableFuture<Void>> steps = new ArrayList<>();
    for (int i = items.size() - 1; i >= 0; i--) {
      T item = items.get(i);
      steps.add(CompletableFuture.runAsync(() -> step.accept(item),
          i == 0 ? Runnable::run : this::startOrRun));
    }
    await(CompletableFuture.allOf(steps.toArray(CompletableFuture<?>[]::new)));
  }

  /**
   * Runs a task on a platform thread, and waits for it. An interrupt of a virtual thread would
   * close the socket that it is using.
   */
  public void onPlatformThread(Runnable task) {
    if (!Thread.currentThread().isVirtual()) {
      task.run();
      return;
    }
    await(CompletableFuture.runAsync(task, this::startOrRun));
  }

  /** Throws the task's own error. */
  private static void await(CompletableFuture<Void> task) {
    try {
      task.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  /** Runs a task on another thread; once closed, on this one. */
  public void startOrRun(Runnable task) {
    try {
      workers.execute(task);
    } catch (RejectedExecutionException closed) {
      task.run();
    }
  }

  @Override
  public void close() {
    timer.shutdownNow();
    workers.shutdown();
  }
}
