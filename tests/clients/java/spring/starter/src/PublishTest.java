import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.InvalidRequestException;
import assent.OutboxMessage;
import assent.spring.AssentOutbox;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** AssentOutbox writes to the outboxes of java_outboxes.py. */
final class PublishTest {
  private static final Servers PG = Servers.POSTGRESQL;
  private static final Servers MY = Servers.MARIADB;

  record OrderPlaced(int orderId, double[] weights) {}

  private static String table(Servers server) {
    return server == PG ? "assent_messages.outbox" : "assent_outbox";
  }

  /** The payloads. The lock waits for a called service that has yet to finish its branch. */
  private static List<String> stored(Servers server) throws SQLException {
    try (Connection connection = DriverManager.getConnection(server.url)) {
      connection.setAutoCommit(false);
      JdbcTemplate jdbc = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
      if (server == PG) {
        jdbc.execute("LOCK TABLE " + table(server) + " IN SHARE MODE");
      }
      return jdbc.queryForList("SELECT "
          + (server == PG ? "convert_from(payload, 'UTF8')" : "CAST(short_payload AS char)")
          + " FROM " + table(server) + " ORDER BY seq FOR UPDATE", String.class);
    }
  }

  private static AssentOutbox outbox(Shop shop) {
    return shop.context.getBean(AssentOutbox.class);
  }

  private static void assertFails(Class<? extends Exception> type, String text, Executable call) {
    Exception error = assertThrows(type, call);
    assertTrue(error.getMessage().contains(text), error::toString);
  }

  /** Publishes in a transaction that fails. */
  static void publishAndFail(Shop shop, int propagation) {
    assertThrows(ArithmeticException.class,
        () -> shop.transactional(template -> template.setPropagationBehavior(propagation), () -> {
          outbox(shop).publish("events", "undone");
          throw new ArithmeticException();
        }));
  }

  @BeforeEach
  void emptyOutboxes() {
    for (Servers server : Servers.values()) {
      server.reset();
      server.query("DELETE FROM " + table(server));
    }
  }

  @ParameterizedTest
  @EnumSource
  void aLocalTransactionNeedsNoCoordinator(Servers server) throws Exception {
    Relay coordinator = new Relay(System.getenv("LEADER"));
    coordinator.close();
    try (Shop shop = Shop.on(server).jpa(false).set("assent.safeguards", true)
        .set("assent.coordinators", coordinator.address())
        .set("spring.jackson.property-naming-strategy", "SNAKE_CASE").start()) {
      shop.transactional(() -> {
        publishAndFail(shop, TransactionDefinition.PROPAGATION_NESTED);
        outbox(shop).publish("events", new OrderPlaced(7, new double[] {0.5}));
      });
      publishAndFail(shop, TransactionDefinition.PROPAGATION_REQUIRED);
      assertEquals(List.of("{\"order_id\":7,\"weights\":[0.5]}"), stored(server));
    }
  }

  @Test
  void severalDatabasesWithJpa() throws Exception {
    try (Shop shop = Shop.on(PG, MY).set("assent.safeguards", true).start()) {
      AssentOutbox outbox = outbox(shop);
      shop.transactional(() -> {
        shop.account(0).amount--;
        outbox.publish("events", "primary");
        outbox.in(MY.resource).publish(OutboxMessage.of("events", "named").key("k"));
      });
      shop.client().run(tx -> outbox.in(MY.resource).publish("events", "run"));

      assertFails(InvalidRequestException.class, "[bank_", () -> outbox.in("stock"));
      Runnable publish = () -> outbox.publish("events", "refused");
      assertFails(IllegalTransactionStateException.class, "@Transactional", publish::run);
      assertFails(IllegalTransactionStateException.class, "readOnly",
          () -> shop.transactional(template -> template.setReadOnly(true), publish));
      assertFails(IllegalTransactionStateException.class, "BEFORE_COMMIT",
          () -> shop.transactional(() -> TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                  outbox.publish("events", "before");
                }

                @Override
                public void afterCommit() {
                  publish.run();
                }
              })));
      assertFails(DataAccessException.class, "nowhere",
          () -> shop.transactional(() -> outbox.publish("nowhere", "")));
      for (Object payload : List.of(Map.of("n", Float.NEGATIVE_INFINITY),
          new OrderPlaced(1, new double[] {Double.NaN}))) {
        assertFails(InvalidRequestException.class, "NaN",
            () -> shop.transactional(() -> outbox.publish("events", payload)));
      }
    }
    assertEquals(List.of("primary", "before"), stored(PG));
    assertEquals(List.of("named", "run"), stored(MY));
  }

  @ParameterizedTest
  @EnumSource
  void aCalledServicePublishesWithItsCaller(Servers server) throws Exception {
    StockService stock = StrictServices.on(server);
    AssentOutbox outbox = outbox(stock.shop);
    Runnable calls = () -> {
      UUID.fromString(StrictServices.handled(stock, () -> outbox.publish("events", "first")));
      assertEquals("status 500", StrictServices.handled(stock,
          () -> outbox.publish("events", "undone") + "" + Integer.parseInt("")));
      stock.ask(StrictServices.HTTP, () -> {
        publishAndFail(stock.shop, TransactionDefinition.PROPAGATION_REQUIRED);
        return stock.shop.template().execute(status -> outbox.publish("events", "second"));
      });
    };
    StrictServices.CALLER.template().executeWithoutResult(status -> {
      calls.run();
      status.setRollbackOnly();
    });
    StrictServices.CALLER.transactional(calls);
    assertEquals(List.of("first", "second"), stored(server));
  }
}
