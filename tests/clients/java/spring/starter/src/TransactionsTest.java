import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_SERIALIZABLE;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;

import assent.AlreadyCommittedException;
import assent.OutcomeUnknownException;
import assent.TransactionOptions;
import assent.spring.AssentHealthIndicator;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.health.contributor.Status;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.PessimisticLockingFailureException;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import shop.orders.Receipt;

/** Transactions of the starter, with accounts in PostgreSQL and items in MariaDB. */
final class TransactionsTest {
  private static final Servers PG = Servers.POSTGRESQL;
  private static final Servers MY = Servers.MARIADB;
  private static final String DEFERRED_VIOLATION = "INSERT INTO shop_deferred VALUES (1), (1)";
  private static Shop shop;

  @BeforeAll
  static void start() {
    shop = Shop.on(PG, MY).start();
  }

  @AfterAll
  static void stop() {
    shop.close();
  }

  @BeforeEach
  void reset() {
    PG.reset();
    MY.reset();
    PG.query("CREATE TABLE IF NOT EXISTS shop_deferred (n int UNIQUE INITIALLY DEFERRED)");
  }

  static void assertAmounts(int account, int item) {
    assertEquals(List.of(account, item),
        List.of(PG.amounts("shop_account").get(0), MY.amounts("shop_item").get(0)));
  }

  @Test
  void bothDatabasesCommitInEitherOrder() {
    shop.transactional(() -> shop.item(0).amount += shop.account(0).amount -= 90);
    shop.transactional(() -> shop.account(0).amount += shop.item(0).amount -= 100);
    assertAmounts(20, 10);
  }

  @Test
  void aFailedFlushOfEitherFactoryRollsBackBoth() {
    for (int sign : List.of(1, -1)) {
      assertThrows(DataIntegrityViolationException.class, () -> shop.transactional(() -> {
        shop.account(0).amount += 1000 * sign;
        shop.item(0).amount -= 1000 * sign;
      }));
    }
    assertAmounts(100, 100);
  }

  @Test
  void aDeferredConstraintHasSpringsException() {
    try (Shop plain = Shop.on(PG).withoutStarter().start()) {
      Class<?> expected = assertThrows(DataAccessException.class,
          () -> plain.transactional(() -> plain.orders.update(DEFERRED_VIOLATION))).getClass();
      for (boolean promoted : List.of(false, true)) {
        assertEquals(expected, assertThrows(DataAccessException.class,
            () -> shop.transactional(() -> {
              shop.orders.update(DEFERRED_VIOLATION);
              if (promoted) {
                shop.item(0).amount--;
              }
            })).getClass());
      }
    }
    assertAmounts(100, 100);
  }

  @Test
  void runHasOnePersistenceContextAndRetries() {
    AtomicInteger attempts = new AtomicInteger();
    TransactionOptions keyed = TransactionOptions.DEFAULT.key(UUID.randomUUID().toString());
    shop.client().run(keyed, tx -> {
      shop.transactional(() -> shop.account(0).amount -= 10);
      shop.transactional(() -> shop.account(0).amount -= 20);
      if (attempts.incrementAndGet() == 1) {
        assertInstanceOf(CannotAcquireLockException.class, conflict());
      }
    });
    assertThrows(AlreadyCommittedException.class, () -> shop.client().run(keyed, tx -> { }));
    assertEquals(2, attempts.get());
    assertAmounts(70, 100);
  }

  /** With open-in-view, both attempts use one entity manager. */
  @Test
  void aRetryDoesNotSeeTheEntitiesOfAnAbortedCommit() {
    EntityManagerFactory factory = shop.context.getBean("stockFactory", EntityManagerFactory.class);
    AtomicInteger attempts = new AtomicInteger();
    try (EntityManager view = factory.createEntityManager()) {
      TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(view));
      shop.client().run(TransactionOptions.DEFAULT.retryFor(Duration.ofMinutes(1)), tx -> {
        shop.item(0).amount -= 10;
        if (attempts.incrementAndGet() == 1) {
          conflict();
        }
      });
    } finally {
      TransactionSynchronizationManager.unbindResource(factory);
    }
    assertEquals(2, attempts.get());
    assertAmounts(100, 90);
  }

  private static Throwable conflict() {
    return assertThrows(DataAccessException.class,
        () -> shop.orders.execute("DO $$ BEGIN RAISE serialization_failure; END $$"));
  }

  @Test
  void isolationAndReadOnlyLastForOneTransaction() {
    List<String> levels = new ArrayList<>();
    Runnable look = () -> {
      levels.add(shop.orders.queryForObject("SHOW transaction_isolation", String.class));
      levels.add(shop.stock.queryForObject("SELECT @@tx_isolation", String.class));
    };
    shop.transactional(one -> one.setIsolationLevel(ISOLATION_SERIALIZABLE), look);
    assertThrows(DataAccessException.class, () -> shop.transactional(one -> one.setReadOnly(true),
        () -> shop.orders.update("UPDATE shop_account SET amount = 0")));
    shop.transactional(one -> one.setReadOnly(true), () -> {
      shop.account(0).amount = 0;
      shop.item(0).amount = 0;
    });
    shop.transactional(look);
    shop.transactional(() -> shop.account(0).amount--);
    assertEquals(List.of("serializable", "SERIALIZABLE", "read committed", "REPEATABLE-READ"),
        levels);
    assertAmounts(99, 100);
  }

  @Test
  void aCaughtErrorHasTheEffectOfItsDatabase() {
    shop.transactional(() -> {
      assertThrows(DuplicateKeyException.class,
          () -> shop.stock.update("INSERT INTO shop_item VALUES (0, 0)"));
      shop.item(0).amount--;
      shop.account(0).amount--;
    });
    assertThrows(UnexpectedRollbackException.class, () -> shop.transactional(() -> {
      shop.item(0).amount--;
      assertThrows(DuplicateKeyException.class,
          () -> shop.orders.update("INSERT INTO shop_account VALUES (0, 0)"));
    }));
    assertAmounts(99, 99);
  }

  @Test
  void aCaughtDeadlockPreventsTheCommit() {
    Phaser bothLocked = new Phaser(2);
    List<CompletableFuture<String>> outcomes = Stream.of(0, 1).map(id -> CompletableFuture
        .runAsync(() -> shop.transactional(() -> {
          shop.stock.update("UPDATE shop_item SET amount = amount - 1 WHERE id = ?", id);
          bothLocked.arriveAndAwaitAdvance();
          try {
            shop.stock.update("UPDATE shop_item SET amount = amount - 1 WHERE id = ?", 1 - id);
          } catch (PessimisticLockingFailureException victim) {
            assertThrows(DataAccessException.class,
                () -> shop.stock.update("UPDATE shop_item SET amount = 0 WHERE id = 2"));
          }
        }), task -> new Thread(task).start())
        .handle((none, e) -> e == null ? "ok" : e.getCause().getClass().getSimpleName()))
        .toList();
    assertEquals(List.of("UnexpectedRollbackException", "ok"),
        outcomes.stream().map(CompletableFuture::join).sorted().toList());
    assertEquals(List.of(99, 99, 100), MY.amounts("shop_item").subList(0, 3));
  }

  @Test
  void theApplicationCannotEndTheTransactionOnItsConnection() {
    for (boolean closes : List.of(true, false)) {
      assertThrows(UnexpectedRollbackException.class, () -> shop.transactional(() -> {
        shop.stock.update("UPDATE shop_item SET amount = 0");
        Connection connection = DataSourceUtils.getConnection(shop.stock.getDataSource());
        assertThrows(Exception.class, () -> {
          if (closes) {
            connection.close();
          }
          connection.commit();
        });
      }));
    }
    assertAmounts(100, 100);
  }

  @Test
  void hibernateAllocatesIdsOutsideTheTransaction() {
    Receipt first = new Receipt();
    Receipt second = new Receipt();
    shop.template().executeWithoutResult(status -> {
      shop.entities(false).persist(first);
      status.setRollbackOnly();
    });
    shop.transactional(() -> shop.entities(false).persist(second));
    assertTrue(second.id > first.id);
    assertEquals(List.of(second.id),
        PG.query("SELECT id FROM shop_receipt WHERE id >= " + first.id));
  }

  @Test
  void aNestedTransactionCannotUndoAnotherServicesWork() {
    try (Shop jdbc = Shop.on(PG, MY).jpa(false).start()) {
      assertThrows(UnexpectedRollbackException.class, () -> jdbc.transactional(() -> {
        jdbc.orders.update("UPDATE shop_account SET amount = 0");
        assertThrows(ArithmeticException.class,
            () -> jdbc.transactional(one -> one.setPropagationBehavior(PROPAGATION_NESTED), () -> {
              jdbc.client().current().orElseThrow().context();
              throw new ArithmeticException();
            }));
      }));
    }
    assertAmounts(100, 100);
  }

  @Test
  void theHooksOfAJoinLearnOfACommitWithoutWrites() {
    for (Runnable work : List.<Runnable>of(() -> { }, () -> shop.account(0), () -> shop.item(0))) {
      CompletableFuture<Integer> outcome = new CompletableFuture<>();
      shop.client().run(caller -> {
        String context = caller.context();
        CompletableFuture.runAsync(() -> shop.client().join(context, tx -> {
          work.run();
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                  outcome.complete(status);
                }
              });
        })).join();
      });
      assertEquals(TransactionSynchronization.STATUS_COMMITTED, outcome.join());
    }
  }

  @Test
  void withAssentStoppedOnlyDistributedWorkFails() throws Exception {
    assertEquals(Status.UP, shop.context.getBean(AssentHealthIndicator.class).health().getStatus());
    try (Socket reserved = new Socket()) { // Bound and not listening, so it refuses connections.
      reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      String closed = "127.0.0.1:" + reserved.getLocalPort();
      try (Shop alone = Shop.on(PG, MY).set("assent.coordinators", closed)
          .set("assent.agents", closed).set("assent.promotion-timeout", "200ms").start()) {
        alone.transactional(() -> {
          alone.account(0).amount--;
          alone.orders.execute("CREATE TEMPORARY TABLE scratch () ON COMMIT DROP; NOTIFY jobs");
        });
        alone.transactional(() -> alone.item(0).amount--);
        assertThrows(DataAccessException.class, () -> alone.transactional(() -> {
          alone.orders.update("UPDATE shop_account SET amount = 0");
          alone.stock.update("UPDATE shop_item SET amount = 0");
        }));
        assertEquals(AssentHealthIndicator.DEGRADED,
            alone.context.getBean(AssentHealthIndicator.class).health().getStatus());
      }
    }
    assertAmounts(99, 99);
  }

  @Test
  void postgresqlGetsNoExtraRoundTrip() throws Exception {
    try (Relay relay = new Relay(PG.address());
        Shop plain = through(relay).withoutStarter().start();
        Shop starter = through(relay).start()) {
      assertEquals(roundTrips(plain, relay), roundTrips(starter, relay));
    }
    assertAmounts(98, 100);
  }

  @Test
  void mariadbGetsOneRoundTripLess() throws Exception {
    try (Relay relay = new Relay(MY.address())) {
      Shop.Builder application = Shop.on(MY).set("spring.datasource.hikari.maximum-pool-size", 1)
          .set("spring.datasource.hikari.connection-test-query", "SELECT 'pool'")
          .set("spring.datasource.url", MY.url.replace(MY.address(), relay.address()));
      assertEquals(roundTripsOfARead(application, relay) + 1,
          roundTripsOfARead(application.withoutStarter(), relay));
    }
  }

  private static long roundTripsOfARead(Shop.Builder builder, Relay relay) {
    try (Shop application = builder.start()) {
      relay.takeRequests();
      application.transactional(one -> one.setReadOnly(true), () -> application.account(0));
      return relay.takeRequests().stream().filter(sql -> !sql.contains("'pool'")).count();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLostReplyToCommitIsNotARollback(boolean rollsBack) throws Exception {
    List<Integer> statuses = new ArrayList<>();
    TransactionSynchronization hook = new TransactionSynchronization() {
      @Override
      public void afterCompletion(int status) {
        statuses.add(status);
      }
    };
    try (Relay relay = new Relay(PG.address());
        Shop starter = through(relay)
            .set("spring.transaction.rollback-on-commit-failure", rollsBack).start()) {
      assertInstanceOf(OutcomeUnknownException.class, assertThrows(TransactionSystemException.class,
          () -> starter.transactional(() -> {
            TransactionSynchronizationManager.registerSynchronization(hook);
            starter.account(0).amount--;
            relay.cutAfter("COMMIT");
          })).getCause());
    }
    assertAmounts(99, 100);
    assertEquals(List.of(TransactionSynchronization.STATUS_UNKNOWN), statuses);
  }

  /** Without server-side statements, the relay can read every COMMIT. */
  private static Shop.Builder through(Relay relay) {
    return Shop.on(PG).set("spring.datasource.hikari.maximum-pool-size", 1)
        .set("spring.datasource.hikari.connection-test-query", "SELECT 'pool'")
        .set("spring.datasource.url",
            PG.url.replace(PG.address(), relay.address()) + "&sslmode=disable&prepareThreshold=0");
  }

  private static long roundTrips(Shop application, Relay relay) {
    relay.takeRequests();
    application.transactional(() -> application.account(0).amount--);
    for (boolean readOnly : List.of(true, false)) {
      application.transactional(one -> one.setReadOnly(readOnly), () -> {
        application.account(0);
        assertNull(
            application.orders.queryForObject("SELECT txid_current_if_assigned()", Long.class));
      });
    }
    long count = relay.takeRequests().stream().filter(sql -> !sql.contains("'pool'")).count();
    assertEquals(9, count);
    return count;
  }
}
