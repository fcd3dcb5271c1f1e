import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.HttpServerErrorException;
import org.springframework.web.client.RestClient;

/** A service on PostgreSQL calls one on MariaDB, which has open-in-view. */
final class ServicesTest {
  private static final BlockingQueue<String> HOOKS = new LinkedBlockingQueue<>();
  private static Shop callee;
  private static Shop caller;
  private static String port;

  record Taken() {}

  @RestController
  static class Stock {
    /** Two methods change one entity, and a third reads it outside any method. */
    @PostMapping("/take/{amount}")
    String take(@PathVariable int amount) {
      callee.item(1);
      callee.transactional(() -> callee.item(0).amount -= amount);
      callee.transactional(() -> {
        callee.item(0).amount -= amount;
        callee.context.publishEvent(new Taken());
      });
      return callee.item(2).amount + " " + callee.client().current().isPresent();
    }

    @TransactionalEventListener
    void committed(Taken event) {
      HOOKS.add("committed "
          + callee.stock.queryForObject("SELECT amount FROM shop_item WHERE id = 0", int.class));
    }

    @TransactionalEventListener(phase = TransactionPhase.AFTER_ROLLBACK)
    void rolledBack(Taken event) {
      HOOKS.add("rolled back");
    }
  }

  @BeforeAll
  static void start() {
    callee = Shop.on(Servers.MARIADB).with(Stock.class)
        .set("spring.main.web-application-type", "servlet").start();
    port = callee.context.getEnvironment().getProperty("local.server.port");
    caller = Shop.on(Servers.POSTGRESQL).set("assent.propagate-to", "127.0.0.1:" + port).start();
  }

  @AfterAll
  static void stop() {
    caller.close();
    callee.context.close(); // Open-in-view releases its connection only after the response.
  }

  @BeforeEach
  void reset() {
    Servers.POSTGRESQL.reset();
    Servers.MARIADB.reset();
    HOOKS.clear();
  }

  private static String take(String host, int amount) {
    return caller.context.getBean(RestClient.Builder.class).build().post()
        .uri("http://" + host + ":" + port + "/take/" + amount).retrieve().body(String.class);
  }

  private static void debitAndTake(int amount) {
    caller.orders.update("UPDATE shop_account SET amount = amount - 1 WHERE id = 0");
    assertEquals("100 true", take("127.0.0.1", amount));
  }

  @Test
  void theCalledServicesListenerRunsAfterTheCallersCommit() throws Exception {
    caller.transactional(() -> {
      debitAndTake(10);
      assertEquals(0, HOOKS.size());
    });
    assertEquals("committed 80", HOOKS.poll(60, SECONDS));
    TransactionsTest.assertAmounts(99, 80);
  }

  @Test
  void theCallersRollbackReachesTheCalledService() throws Exception {
    caller.template().executeWithoutResult(status -> {
      debitAndTake(10);
      status.setRollbackOnly();
    });
    assertEquals("rolled back", HOOKS.poll(60, SECONDS));
    TransactionsTest.assertAmounts(100, 100);
  }

  @Test
  void aFailedFlushInTheCalledServiceAbortsTheCaller() throws Exception {
    assertThrows(UnexpectedRollbackException.class, () -> caller.transactional(
        () -> assertThrows(HttpServerErrorException.class, () -> debitAndTake(60))));
    assertEquals("rolled back", HOOKS.poll(60, SECONDS));
    TransactionsTest.assertAmounts(100, 100);
  }

  @Test
  void anUnlistedHostDoesNotReceiveTheTransaction() throws Exception {
    caller.template().executeWithoutResult(status -> {
      assertEquals("100 false", take("localhost", 10));
      status.setRollbackOnly();
    });
    assertEquals("committed 80", HOOKS.poll(60, SECONDS));
    TransactionsTest.assertAmounts(100, 80);
  }
}
