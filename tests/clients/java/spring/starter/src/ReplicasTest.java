import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Spring's two ways to send read-only transactions to a replica, which is a second pool here. */
final class ReplicasTest {
  private static final String DEBIT = "UPDATE shop_account SET amount = amount - 1 WHERE id = 0";

  static class Replicated {
    @Bean
    @ConfigurationProperties("writer")
    HikariDataSource writer() {
      return new HikariDataSource();
    }

    @Bean
    @ConfigurationProperties("replica")
    HikariDataSource replica() {
      return new HikariDataSource();
    }

    @Bean
    @Primary
    DataSource orders(@Qualifier("writer") DataSource writer,
        @Qualifier("replica") DataSource replica, @Value("${router}") boolean hasRouter) {
      if (!hasRouter) {
        LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy(writer);
        lazy.setReadOnlyDataSource(replica);
        return lazy;
      }
      AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
        @Override
        protected Object determineCurrentLookupKey() {
          return TransactionSynchronizationManager.isCurrentTransactionReadOnly();
        }
      };
      router.setTargetDataSources(Map.of(false, writer, true, replica));
      router.afterPropertiesSet();
      return new LazyConnectionDataSourceProxy(router);
    }
  }

  private static Shop.Builder application(Servers server, boolean router, boolean jpa) {
    return new Shop.Builder().with(Replicated.class).jpa(jpa).set("router", router)
        .set("writer.jdbc-url", server.url).set("writer.minimum-idle", 1)
        .set("replica.jdbc-url", server.url).set("replica.minimum-idle", 1)
        .set("replica.connection-init-sql", server == Servers.MARIADB
            ? "SET SESSION TRANSACTION READ ONLY" : "SET default_transaction_read_only = on")
        .set("assent.safeguards", true).set("assent.resource", server.resource)
        .set("assent.excluded-data-sources", "replica");
  }

  private static List<Integer> borrowed(Shop shop) {
    return Stream.of("writer", "replica")
        .map(bean -> shop.context.getBean(bean, HikariDataSource.class).getHikariPoolMXBean())
        .map(started -> started == null ? 0 : started.getActiveConnections()).toList();
  }

  @ParameterizedTest
  @CsvSource({"POSTGRESQL, true, false", "POSTGRESQL, false, true", "MARIADB, false, false"})
  void readsUseTheReplicaAndWritesRollBack(Servers server, boolean router, boolean jpa) {
    server.reset();
    try (Shop shop = application(server, router, jpa).start()) {
      shop.transactional(one -> one.setReadOnly(true), () -> {
        int amount = jpa ? shop.account(0).amount
            : shop.orders.queryForObject("SELECT max(amount) FROM shop_account", int.class);
        assertEquals(100, amount);
        assertEquals(List.of(0, 1), borrowed(shop));
        shop.client().current().orElseThrow().context(); // It may call a service.
      });
      assertThrows(ArithmeticException.class, () -> shop.transactional(() -> {
        shop.orders.update(DEBIT);
        throw new ArithmeticException();
      }));
      shop.client().run(tx -> {
        shop.orders.update(DEBIT);
        assertEquals(List.of(1, 0), borrowed(shop));
        tx.context();
      });
      JdbcTemplate direct = new JdbcTemplate(shop.context.getBean("writer", DataSource.class));
      SafeguardsTest.assertRefused("'writer'",
          () -> shop.transactional(() -> direct.update(DEBIT)));
    }
    assertEquals(99, server.amounts("shop_account").get(0));
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false"})
  void withoutSafeguardsOnlyARouterUsesTheReplica(boolean router, boolean jpa) {
    Servers.POSTGRESQL.reset();
    List<String> warnings = new CopyOnWriteArrayList<>();
    Logger log = Logger.getLogger("assent");
    try (Shop shop = application(Servers.POSTGRESQL, router, jpa).set("assent.safeguards", false)
        .set("assent.excluded-data-sources", "writer,replica")
        .set("logging.level.assent", "warn").start()) {
      log.setFilter(entry -> warnings.add(entry.getMessage()));
      for (int i = 0; i < 2; i++) {
        shop.transactional(one -> one.setReadOnly(true), () -> {
          assertEquals(List.of(router ? 0 : 1, 0), borrowed(shop));
          shop.orders.execute("SELECT 1");
          assertEquals(router ? List.of(0, 1) : List.of(1, 0), borrowed(shop));
        });
      }
    } finally {
      log.setFilter(null);
    }
    assertEquals(router ? 0 : 1,
        warnings.stream().filter(text -> text.contains("assent.safeguards")).count());
  }

  @Test
  void theRouterCannotBeExcluded() {
    SafeguardsTest.assertRefused("Give the resource to 'orders'",
        () -> new Shop.Builder().with(Replicated.class).jpa(false).set("router", true)
            .set("assent.safeguards", true).set("assent.resources.writer", "bank_pg")
            .set("assent.excluded-data-sources", "orders,replica").start().close());
  }
}
