import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AssentClient;
import assent.InvalidRequestException;
import assent.spring.AssentTaskDecorator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.client.RestClient;

/** The transaction of a call, and calls that outlive a savepoint or a transaction. */
final class TasksTest {
  private static final Recorder SERVICE = Applications.LISTED;
  private static final Caller GUARDED = new Caller(Applications.STOCK,
      Applications.STOCK.getBean(RestClient.Builder.class).build(),
      Applications.STOCK.getBean("pool", Executor.class));
  private static final Caller UNGUARDED = new Caller(Applications.UNGUARDED,
      Applications.UNGUARDED.getBean(RestClient.Builder.class).build(),
      task -> new Thread(new AssentTaskDecorator().decorate(task)).start());

  private record Caller(ApplicationContext context, RestClient http, Executor executor) {
    String call() {
      return http.get().uri(SERVICE.url).retrieve().body(String.class);
    }

    <T> CompletableFuture<T> task(Supplier<T> work) {
      return CompletableFuture.supplyAsync(work, executor);
    }

    /** Returns when the service has the request. */
    CompletableFuture<String> slowCall() {
      CompletableFuture<String> reply =
          task(() -> http.get().uri(SERVICE.url + "/slow").retrieve().body(String.class));
      nextContext();
      return reply;
    }

    /** The task makes its call after the end of the transaction. */
    String lateCall() {
      CompletableFuture<Void> ended = new CompletableFuture<>();
      CompletableFuture<String> reply = in(Propagation.REQUIRED, () -> task(() -> {
        ended.join();
        return call();
      }));
      ended.complete(null);
      return reply.join();
    }

    TransactionTemplate template() {
      return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    }

    <T> T in(Propagation propagation, Supplier<T> work) {
      TransactionTemplate template = template();
      template.setPropagationBehavior(propagation.value());
      return template.execute(status -> work.get());
    }

    String gtrid() {
      return context.getBean(AssentClient.class).current().orElseThrow().gtrid();
    }
  }

  static String nextContext() {
    try {
      return SERVICE.contexts.poll(60, SECONDS);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static void onCommit(Runnable before, Runnable after) {
    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
      @Override
      public void beforeCompletion() {
        before.run();
      }

      @Override
      public void afterCommit() {
        after.run();
      }
    });
  }

  @BeforeEach
  void reset() {
    SERVICE.contexts.clear();
  }

  @Test
  void separateWorkDoesNotCarryTheTransaction() {
    Caller caller = GUARDED;
    caller.template().executeWithoutResult(status -> {
      String outer = caller.gtrid();
      Supplier<String> work = () -> {
        assertEquals("separate GET", caller.in(Propagation.NOT_SUPPORTED, caller::call));
        assertEquals("separate GET",
            caller.in(Propagation.NOT_SUPPORTED, () -> caller.task(caller::call).join()));
        SERVICE.contexts.clear();
        String inner = caller.in(Propagation.REQUIRES_NEW, () -> {
          onCommit(() -> { }, caller::call);
          caller.call();
          return caller.gtrid();
        });
        assertNotEquals(outer, inner);
        assertTrue(nextContext().contains(inner));
        assertEquals("null", nextContext());
        caller.in(Propagation.SUPPORTS, caller::call);
        return nextContext();
      };
      assertTrue(work.get().contains(outer));
      assertTrue(caller.task(work).join().contains(outer));
    });
  }

  @Test
  void withSafeguardsAnExecutorThatAllowsNoSubclassGetsAProxy() {
    for (String bean : new String[] {"threads", "single"}) {
      Caller caller =
          new Caller(GUARDED.context, GUARDED.http, GUARDED.context.getBean(bean, Executor.class));
      assertEquals("joined GET",
          caller.in(Propagation.REQUIRED, () -> caller.task(caller::call).join()), bean);
    }
  }

  @Test
  void theDecoratorReachesAnyThread() {
    CompletableFuture<String> reply = new CompletableFuture<>();
    assertEquals("joined GET", GUARDED.in(Propagation.REQUIRED, () -> {
      new Thread(new AssentTaskDecorator().decorate(() -> reply.complete(GUARDED.call()))).start();
      return reply.join();
    }));
  }

  @Test
  void onlySafeguardsRefuseACallAfterTheEnd() {
    assertEquals("separate GET", UNGUARDED.lateCall());
    SERVICE.contexts.clear();
    assertInstanceOf(InvalidRequestException.class,
        assertThrows(CompletionException.class, GUARDED::lateCall).getCause());
    assertEquals(0, SERVICE.contexts.size());
  }

  @Test
  void withSafeguardsARunningCallPreventsTheCommit() {
    CompletableFuture<CompletableFuture<String>> reply = new CompletableFuture<>();
    String message = assertThrows(UnexpectedRollbackException.class,
        () -> GUARDED.in(Propagation.REQUIRED, () -> reply.complete(GUARDED.slowCall())))
        .getMessage();
    assertTrue(message.contains("still running"), message);
    SERVICE.slowResponses.release();
    reply.join().join();
  }

  @Test
  void withoutSafeguardsTheCommitWaitsForARunningCall() {
    Thread committer = Thread.currentThread();
    CompletableFuture<Void> answered = new CompletableFuture<>();
    UNGUARDED.template().executeWithoutResult(status -> {
      UNGUARDED.slowCall();
      onCommit(() -> CompletableFuture.runAsync(() -> {
        while (!(LockSupport.getBlocker(committer) instanceof Condition)) {
          LockSupport.parkNanos(1_000_000);
        }
        answered.complete(null);
        SERVICE.slowResponses.release();
      }), () -> { });
    });
    assertTrue(answered.isDone());
  }

  @Test
  void aSavepointRollbackAbortsOnlyAcrossACall() {
    for (Caller caller : new Caller[] {GUARDED, UNGUARDED}) {
      caller.template().executeWithoutResult(status -> {
        caller.task(caller::call).join();
        status.rollbackToSavepoint(status.createSavepoint());
      });
      assertThrows(UnexpectedRollbackException.class,
          () -> caller.template().executeWithoutResult(status -> {
            Object savepoint = status.createSavepoint();
            caller.task(caller::call).join();
            status.rollbackToSavepoint(savepoint);
          }));
      SERVICE.contexts.clear();
      assertThrows(UnexpectedRollbackException.class,
          () -> caller.template().executeWithoutResult(status -> {
            CompletableFuture<String> reply = caller.slowCall();
            status.rollbackToSavepoint(status.createSavepoint());
            SERVICE.slowResponses.release();
            reply.join();
          }));
    }
  }

  @Test
  void onlySafeguardsRefuseACallInATransactionOfAnotherManager() {
    TransactionTemplate other = new TransactionTemplate(
        new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
    assertEquals("separate GET", other.execute(status -> UNGUARDED.call()));
    assertThrows(InvalidRequestException.class, () -> other.execute(status -> GUARDED.call()));
  }
}
