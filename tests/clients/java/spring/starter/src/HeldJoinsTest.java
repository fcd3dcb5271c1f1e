import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A called service keeps its connection until its caller has decided. */
final class HeldJoinsTest {
  private static HikariDataSource pool(Shop shop) {
    return shop.context.getBean(HikariDataSource.class);
  }

  private static int borrowed(Shop shop) {
    return pool(shop).getHikariPoolMXBean().getActiveConnections();
  }

  /** Joins a transaction that commits. Returns how many connections the join held. */
  private static int join(Shop shop, Runnable work) {
    return shop.client().call(caller -> {
      String context = caller.context();
      int byCaller = pool(shop).isRunning() ? borrowed(shop) : 0;
      CompletableFuture.runAsync(() -> shop.client().join(context, tx -> work.run())).join();
      return borrowed(shop) - byCaller;
    });
  }

  @ParameterizedTest
  @EnumSource
  void requestsNeedNoNewConnection(Servers server) throws Exception {
    Servers other = server == Servers.MARIADB ? Servers.POSTGRESQL : Servers.MARIADB;
    server.reset();
    other.reset();
    try (Relay database = new Relay(server.address());
        StockService stock = new StockService(Shop.on(server).set("assent.hold-timeout", "1h")
            .set("spring.datasource.hikari.maximum-pool-size", 1)
            .set("spring.datasource.url",
                server.url.replace(server.address(), database.address())));
        Shop caller = Shop.on(other).jpa(false).set("assent.propagate-to", stock.address).start()) {
      for (int i = 0; i < 6; i++) {
        boolean rollsBack = i % 3 == 1;
        caller.template().executeWithoutResult(status -> {
          caller.orders.update("UPDATE shop_account SET amount = amount - 1 WHERE id = 0");
          assertTrue(stock.call(caller, () -> stock.shop.item(0).amount--));
          assertEquals(1, borrowed(stock.shop));
          if (rollsBack) {
            status.setRollbackOnly();
          }
        });
        Shop.awaitIdle(pool(stock.shop));
      }
      assertEquals(1, database.connections());

      // A request without a transaction borrows from the pool itself, bypassing Assent.
      caller.transactional(() -> {
        assertTrue(stock.call(caller, () -> stock.shop.item(1).amount--));
        assertEquals(1, stock.shop.stock.queryForObject("SELECT 1", int.class));
      });
    }
    assertEquals(96, other.amounts("shop_account").get(0));
    assertEquals(96, server.amounts("shop_item").get(0));
    assertEquals(99, server.amounts("shop_item").get(1));
  }

  @Test
  void aPropertyTurnsHoldingOff() {
    Servers.POSTGRESQL.reset();
    try (Shop shop = Shop.on(Servers.POSTGRESQL).jpa(false).set("assent.held-sessions-max", 0)
        .set("assent.hold-timeout", "1h").start()) {
      assertEquals(0, join(shop, () -> shop.stock.update("UPDATE shop_item SET amount = 1")));
    }
    assertEquals(1, Servers.POSTGRESQL.amounts("shop_item").get(0));
  }

  @Test
  void hibernateUnderJtaLetsTheJoinHoldItsConnection() {
    Servers.POSTGRESQL.reset();
    try (Shop shop = Shop.onJta().start()) {
      assertEquals(1, join(shop, () -> shop.transactional(() -> shop.account(0).amount--)));
    }
    assertEquals(99, Servers.POSTGRESQL.amounts("shop_account").get(0));
  }

  @Test
  void hooksNeedABranchOnlyAtAnOlderLeader() throws Exception {
    try (Relay database = new Relay(Servers.POSTGRESQL.address());
        Relay leader = new Relay(System.getenv("LEADER"));
        Shop shop = Shop.on(Servers.POSTGRESQL).jpa(false).set("spring.datasource.url",
                Servers.POSTGRESQL.url.replace(Servers.POSTGRESQL.address(), database.address()))
            .set("assent.coordinators", leader.address()).start()) {
      for (boolean older : new boolean[] {true, false}) {
        leader.actAsOlderLeader(older);
        for (int i = 0; i < 3; i++) { // The first ones learn the leader's version.
          database.takeRequests();
          assertEquals(TransactionSynchronization.STATUS_COMMITTED, statusOfAJoinWithoutWork(shop));
        }
        assertEquals(older, database.takeRequests().toString().contains("PREPARE TRANSACTION"));
      }
    }
  }

  private static int statusOfAJoinWithoutWork(Shop shop) throws Exception {
    CompletableFuture<Integer> outcome = new CompletableFuture<>();
    join(shop, () -> TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCompletion(int status) {
            outcome.complete(status);
          }
        }));
    return outcome.get(60, SECONDS);
  }
}
