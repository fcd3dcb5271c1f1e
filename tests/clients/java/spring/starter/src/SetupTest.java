import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AssentClient;
import assent.ClientOptions;
import assent.InvalidRequestException;
import jakarta.jms.ConnectionFactory;
import jakarta.persistence.EntityManagerFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.StreamHandler;
import javax.sql.DataSource;
import org.hibernate.boot.spi.SessionFactoryOptions;
import org.hibernate.cache.spi.support.RegionFactoryTemplate;
import org.hibernate.cache.spi.support.StorageAccess;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jpa.EntityManagerFactoryBuilder;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.jms.connection.UserCredentialsConnectionFactoryAdapter;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.transaction.UnexpectedRollbackException;

/** Set-ups that the starter refuses, and the test mode. */
final class SetupTest {
  private static final Servers PG = Servers.POSTGRESQL;

  @EnableAutoConfiguration(exclude = DataSourceAutoConfiguration.class)
  static class WithoutDatabase {}

  static class OwnManager {
    @Bean
    JpaTransactionManager transactionManager(EntityManagerFactory factory) {
      return new JpaTransactionManager(factory);
    }
  }

  static class FactoryOnItsOwnSource {
    @Bean
    LocalContainerEntityManagerFactoryBean factory(EntityManagerFactoryBuilder builder) {
      return builder.dataSource(new DriverManagerDataSource(PG.url)).packages("shop").build();
    }
  }

  static class TemplateOnItsOwnSource {
    @Bean
    JdbcTemplate reports() {
      return new JdbcTemplate(new DriverManagerDataSource(PG.url));
    }
  }

  static class Router {
    @Bean
    DataSource tenants() {
      AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
        @Override
        protected Object determineCurrentLookupKey() {
          return "first";
        }
      };
      router.setTargetDataSources(Map.of("first", new DriverManagerDataSource(PG.url)));
      return router;
    }
  }

  /** Its container is never started, so it needs no broker. */
  static class Listener {
    @Bean
    ConnectionFactory broker() {
      return new UserCredentialsConnectionFactoryAdapter() {
        @Override
        public void afterPropertiesSet() {}
      };
    }

    @JmsListener(id = "orders", destination = "orders")
    void receive(String message) {}
  }

  static class RunsAtStart {
    @Bean
    InitializingBean early(AssentClient client, DataSource source) {
      return () -> assertThrows(ArithmeticException.class, () -> client.run(tx -> {
        new JdbcTemplate(source).update("UPDATE shop_account SET amount = 0");
        throw new ArithmeticException();
      }));
    }
  }

  /** Spring creates this client before it has registered the starter's post-processors. */
  static class EarlyClient {
    @Bean
    static AssentClient assent() {
      return new AssentClient(new ClientOptions().localFirst(true));
    }

    @Bean
    static BeanPostProcessor needsTheClient(AssentClient client) {
      return new BeanPostProcessor() {};
    }
  }

  /** No entity is cacheable, so it needs no storage. */
  @SuppressWarnings("serial")
  public static class Cache extends RegionFactoryTemplate {
    @Override
    protected void prepareForUse(SessionFactoryOptions options, Map<String, Object> settings) {}

    @Override
    protected void releaseFromUse() {}

    @Override
    protected StorageAccess createQueryResultsRegionStorageAccess(String name,
        SessionFactoryImplementor factory) {
      throw new UnsupportedOperationException();
    }

    @Override
    protected StorageAccess createTimestampsRegionStorageAccess(String name,
        SessionFactoryImplementor factory) {
      throw new UnsupportedOperationException();
    }
  }

  private static void assertRefused(Shop.Builder application, String... texts) {
    String message = NestedExceptionUtils.getMostSpecificCause(
        assertThrows(RuntimeException.class, () -> application.start().close())).getMessage();
    for (String text : texts) {
      assertTrue(message.contains(text), message);
    }
  }

  @Test
  void everyDataSourceNeedsAResourceOrAnExclusion() {
    Shop.Builder application = new Shop.Builder().with(Configurations.TwoPools.class).jpa(false)
        .set("assent.resource", PG.resource).set("orders.jdbc-url", PG.url);
    assertRefused(application, "'stock'", "assent.resources.stock");
    application.set("assent.excluded-data-sources", "stock").start().close();
    assertRefused(application.set("assent.resources.stok", "bank_my"), "'stok'", "[orders, stock]");
  }

  @Test
  void setupsThatBypassTheTransactionAreRefused() {
    assertRefused(Shop.on(PG).with(OwnManager.class), "JpaTransactionManager", "Remove it");
    assertRefused(Shop.on(PG).with(FactoryOnItsOwnSource.class), "'factory'", "assent.resources");
    assertRefused(Shop.on(PG).jpa(false).with(TemplateOnItsOwnSource.class), "'reports'");
    assertRefused(Shop.on(PG).jpa(false).with(Router.class), "'tenants'", "for each target");
    assertRefused(Shop.on(PG).jpa(false).set("assent.propagate-to", "http://stock"), "HOST:PORT");
  }

  @Test
  void aJmsListenerMustBeTransacted() {
    Shop.Builder application = Shop.on(PG).jpa(false).with(Listener.class)
        .set("spring.jms.listener.auto-startup", false);
    try (Shop shop = application.start()) {
      assertTrue(((DefaultMessageListenerContainer) shop.context
          .getBean(JmsListenerEndpointRegistry.class).getListenerContainer("orders"))
          .isSessionTransacted());
    }
    assertRefused(application.set("spring.jms.listener.session.transacted", false), "'orders'",
        "spring.jms.listener.session.transacted=true");
  }

  @Test
  void anApplicationWithoutADatabaseStarts() {
    try (var context = new SpringApplicationBuilder(WithoutDatabase.class)
        .run("--spring.main.web-application-type=none", "--spring.main.banner-mode=off",
            "--logging.level.root=off", "--assent.promotion-timeout=60s")) {
      assertTrue(context.getBean(AssentClient.class).run(tx -> tx.gtrid()).committed());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aServiceWithASecondLevelCacheDoesNotJoin(boolean safeguards) {
    try (Shop shop = Shop.on(PG).set("spring.jpa.properties.hibernate.cache.region.factory_class",
        Cache.class.getName()).set("assent.safeguards", safeguards).start()) {
      assertThrows(UnexpectedRollbackException.class, () -> shop.transactional(() -> {
        String context = shop.client().current().orElseThrow().context();
        CompletableFuture.runAsync(() -> assertTrue(assertThrows(InvalidRequestException.class,
            () -> shop.client().join(context, tx -> { })).getMessage().contains("second-level")))
            .join();
      }));
    }
  }

  @Test
  void runIsATransactionEvenDuringTheStart() {
    PG.reset();
    Shop.on(PG).jpa(false).with(RunsAtStart.class).start().close();
    assertEquals(100, PG.amounts("shop_account").get(0));
  }

  @Test
  void runIsATransactionEvenIfAPostProcessorNeedsTheClient() {
    PG.reset();
    Shop.on(PG).jpa(false).with(EarlyClient.class, RunsAtStart.class).start().close();
    assertEquals(100, PG.amounts("shop_account").get(0));
  }

  @Test
  void aClientOfAParentContextIsRefused() {
    try (var parent = new AnnotationConfigApplicationContext(EarlyClient.class)) {
      assertRefused(Shop.on(PG).jpa(false).below(parent), "parent context");
    }
  }

  @Test
  void onlyTheTestModeAcceptsAnotherDatabase() {
    Shop.Builder application = Shop.on(PG, Servers.MARIADB)
        .set("orders.jdbc-url", "jdbc:h2:mem:orders").set("stock.jdbc-url", "jdbc:h2:mem:stock")
        .set("spring.jpa.hibernate.ddl-auto", "create").set("logging.level.assent", "warn");
    assertRefused(application, "H2", "assent.test-mode");
    List<String> logged = new ArrayList<>();
    Logger logger = Logger.getLogger("assent");
    Handler recorder = new StreamHandler() {
      @Override
      public void publish(LogRecord record) {
        logged.add(record.getMessage());
      }
    };
    logger.addHandler(recorder);
    try (Shop shop = application.set("assent.test-mode", true).start()) {
      shop.transactional(() -> {
        shop.orders.update("INSERT INTO shop_account (id, amount) VALUES (0, 100)");
        shop.stock.update("INSERT INTO shop_item (id, amount) VALUES (0, 100)");
      });
      shop.template().executeWithoutResult(test -> {
        shop.client().run(tx -> shop.account(0).amount = shop.item(0).amount = 0);
        test.flush();
        assertEquals(0, shop.stock.queryForObject("SELECT amount FROM shop_item", int.class));
        test.setRollbackOnly();
      });
      assertEquals(200, shop.account(0).amount + shop.item(0).amount);
    } finally {
      logger.removeHandler(recorder);
    }
    assertTrue(logged.stream().anyMatch(line -> line.contains("not atomic")), logged::toString);
  }
}
