import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_SERIALIZABLE;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import assent.Transaction;
import assent.spring.AssentRequestInterceptor;
import assent.spring.DistributedTransactionTemplate;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.jdbc.metadata.CompositeDataSourcePoolMetadataProvider;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.client.RestClient;

/** The starter with safeguards, with accounts in PostgreSQL and items in MariaDB. */
final class SafeguardsTest {
  private static final Servers PG = Servers.POSTGRESQL;
  private static final Servers MY = Servers.MARIADB;
  private static final String DEBIT = "UPDATE shop_account SET amount = amount - 1 WHERE id = 0";
  private static final String TAKE = "UPDATE shop_item SET amount = amount - 1 WHERE id = 0";
  private static Shop shop;

  static class Methods {
    @Transactional(label = "distributed")
    public void declared(Runnable body) {
      body.run();
    }
  }

  @BeforeAll
  static void start() {
    shop = application().set("assent.propagate-to", "stock.invalid").start();
  }

  private static Shop.Builder application() {
    return Shop.on(PG, MY).jpa(false).with(Methods.class).set("assent.safeguards", true);
  }

  @AfterAll
  static void stop() {
    shop.close();
  }

  @BeforeEach
  void reset() {
    PG.reset();
    MY.reset();
  }

  static void assertRefused(String remedy, Executable work) {
    String message = NestedExceptionUtils.getMostSpecificCause(assertThrows(Exception.class, work))
        .getMessage();
    assertTrue(message.contains(remedy), message);
  }

  private static void transfer(Shop in) {
    in.stock.update(TAKE);
    in.orders.update(DEBIT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOrdinaryTransactionSendsTheStatementsOfSpring(boolean jpa) throws Exception {
    try (Relay relay = new Relay(MY.address())) {
      Shop.Builder application = Shop.on(MY).jpa(jpa).set("assent.safeguards", true)
          .set("spring.datasource.hikari.maximum-pool-size", 1)
          .set("spring.datasource.hikari.connection-test-query", "SELECT 'pool'")
          .set("spring.datasource.url",
              MY.url.replace(MY.address(), relay.address()) + "&useServerPrepStmts=false");
      List<String> sent = statements(application, jpa, relay);
      assertEquals(statements(application.withoutStarter(), jpa, relay), sent);
      assertTrue(sent.toString().contains("ROLLBACK"), sent::toString);
    }
  }

  private static List<String> statements(Shop.Builder builder, boolean jpa, Relay relay) {
    MY.reset();
    try (Shop one = builder.start()) {
      Runnable take = jpa ? () -> one.item(0).amount-- : () -> one.stock.update(TAKE);
      Runnable failure = () -> {
        one.stock.update(TAKE);
        throw new ArithmeticException();
      };
      one.transactional(take);
      relay.takeRequests();
      one.transactional(take);
      one.transactional(all -> all.setIsolationLevel(ISOLATION_SERIALIZABLE), take);
      one.transactional(all -> all.setReadOnly(true), () -> one.stock.execute("SELECT 1"));
      assertThrows(ArithmeticException.class, () -> one.transactional(failure));
      if (!jpa) {
        one.transactional(() -> {
          one.transactional(all -> all.setPropagationBehavior(PROPAGATION_NESTED), take);
          assertThrows(ArithmeticException.class, () -> one.transactional(
              all -> all.setPropagationBehavior(PROPAGATION_NESTED), failure));
        });
      }
      return relay.takeRequests().stream().filter(sql -> !sql.contains("'pool'")).toList();
    }
  }

  @Test
  void onlyADeclaredTransactionIsPromotedFromMariadb() {
    assertNeedsDeclaration(shop);
    shop.client().run(caller -> {
      String context = caller.context();
      CompletableFuture.runAsync(() -> shop.client().join(context, tx -> transfer(shop))).join();
    });
    TransactionsTest.assertAmounts(94, 94);
  }

  @Test
  void theTestModeRefusesTheSame() {
    try (Shop test = application().set("assent.test-mode", true).start()) {
      assertNeedsDeclaration(test);
      assertRefused("already in", () -> test.transactional(() -> test.client().run(tx -> { })));
    }
  }

  /** Commits five transfers. */
  private static void assertNeedsDeclaration(Shop in) {
    for (Runnable promotion : List.<Runnable>of(() -> in.orders.update(DEBIT),
        () -> in.client().current().orElseThrow().context())) {
      assertThrows(UnexpectedRollbackException.class, () -> in.transactional(() -> {
        in.stock.update(TAKE);
        assertRefused("label = \"distributed\"", promotion::run);
      }));
    }
    TransactionsTest.assertAmounts(100, 100);
    Methods methods = in.context.getBean(Methods.class);
    methods.declared(() -> transfer(in));
    in.transactional(() -> methods.declared(() -> transfer(in)));
    new DistributedTransactionTemplate(in.template().getTransactionManager())
        .executeWithoutResult(status -> transfer(in));
    in.client().run(tx -> in.transactional(() -> transfer(in)));
    in.transactional(() -> {
      in.client().current().orElseThrow().context();
      transfer(in);
    });
    TransactionsTest.assertAmounts(95, 95);
  }

  @Test
  void aWriteOnThePoolIsRefusedUnlessTheTransactionIsSuspended() throws SQLException {
    try (Connection earlier = shop.orders.getDataSource().getConnection();
        PreparedStatement prepared = earlier.prepareStatement(DEBIT)) {
      JdbcTemplate direct = new JdbcTemplate(new SingleConnectionDataSource(earlier, true));
      prepared.addBatch();
      for (Executable write : List.<Executable>of(prepared::executeBatch,
          () -> prepared.getConnection().createStatement().execute(DEBIT),
          () -> direct.batchUpdate(DEBIT, DEBIT))) {
        assertThrows(UnexpectedRollbackException.class, () -> shop.transactional(() -> {
          shop.stock.update(TAKE);
          assertEquals(100, direct.queryForObject("SELECT max(amount) FROM shop_item", int.class));
          assertRefused("NOT_SUPPORTED", write);
        }));
      }
      TransactionsTest.assertAmounts(100, 100);
      shop.template().executeWithoutResult(status -> {
        new JdbcTemplate(new TransactionAwareDataSourceProxy(shop.stock.getDataSource()))
            .update(TAKE);
        shop.transactional(one -> one.setPropagationBehavior(PROPAGATION_NOT_SUPPORTED),
            () -> direct.update(DEBIT));
        status.setRollbackOnly();
      });
    }
    TransactionsTest.assertAmounts(99, 100);
  }

  @Test
  void insideAnotherManagersTransactionOnlyRequiresNewIsAllowed() {
    new TransactionTemplate(new JdbcTransactionManager(new DriverManagerDataSource(PG.url)))
        .executeWithoutResult(status -> {
          assertRefused("REQUIRES_NEW", () -> shop.transactional(() -> shop.stock.update(TAKE)));
          assertRefused("REQUIRES_NEW", () -> shop.client().run(tx -> shop.stock.update(TAKE)));
          shop.transactional(one -> one.setPropagationBehavior(PROPAGATION_REQUIRES_NEW),
              () -> shop.orders.update(DEBIT));
          status.setRollbackOnly();
        });
    TransactionsTest.assertAmounts(99, 100);
  }

  @Test
  void aNestedRollbackDoesNotSilentlyUndoAnotherThreadsStatement() {
    assertThrows(UnexpectedRollbackException.class, () -> shop.template().executeWithoutResult(
        status -> {
          shop.orders.update(DEBIT);
          JdbcTemplate shared = new JdbcTemplate(new SingleConnectionDataSource(
              DataSourceUtils.getConnection(shop.orders.getDataSource()), true));
          Object savepoint = status.createSavepoint();
          CompletableFuture.runAsync(() -> shared.update(DEBIT)).join();
          status.rollbackToSavepoint(savepoint);
        }));
    TransactionsTest.assertAmounts(100, 100);
  }

  @Test
  void aNestedRollbackAbortsOnlyIfAnEarlierContextCanBeReused() {
    Consumer<Runnable> afterCall = call -> shop.template().executeWithoutResult(status -> {
      shop.orders.update(DEBIT);
      call.run();
      status.rollbackToSavepoint(status.createSavepoint());
    });
    assertThrows(UnexpectedRollbackException.class,
        () -> afterCall.accept(() -> shop.client().current().orElseThrow().context()));
    TransactionsTest.assertAmounts(100, 100);

    RestClient intercepted = RestClient.builder()
        .requestInterceptor(shop.context.getBean(AssentRequestInterceptor.class))
        .requestInterceptor((request, body, next) -> {
          assertTrue(request.getHeaders().getFirst(Transaction.HEADER).contains("remaining-ms"));
          throw new ArithmeticException();
        }).build();
    afterCall.accept(() -> assertThrows(ArithmeticException.class,
        () -> intercepted.get().uri("http://stock.invalid/").retrieve().toBodilessEntity()));
    TransactionsTest.assertAmounts(99, 100);
  }

  @Test
  void theMetricsOfAGuardedPoolStayAvailable() {
    DataSourcePoolMetadata metadata = new CompositeDataSourcePoolMetadataProvider(
        shop.context.getBeansOfType(DataSourcePoolMetadataProvider.class).values())
        .getDataSourcePoolMetadata(shop.orders.getDataSource());
    shop.transactional(() -> {
      shop.orders.update(DEBIT);
      assertEquals(1, metadata.getActive());
    });
  }

  @Test
  void aSecondPoolOfAResourceMustBeReadOnly() {
    try (Shop two = Shop.on(PG, PG).jpa(false).set("assent.safeguards", true)
        .set("stock.read-only", true).start()) {
      two.transactional(() -> {
        two.orders.update(DEBIT);
        assertEquals(100,
            two.stock.queryForObject("SELECT amount FROM shop_account WHERE id = 0", int.class));
      });
    }
    TransactionsTest.assertAmounts(99, 100);
  }
}
