import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AssentClient;
import assent.spring.AssentAutoConfiguration;
import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import shop.orders.Account;
import shop.stock.Item;

/** A running Spring Boot application, with accounts in `orders` and items in `stock`. */
final class Shop implements AutoCloseable {
  /** Its configuration. */
  static final class Builder {
    private final List<Class<?>> sources = new ArrayList<>(List.of(Configurations.Base.class));
    private final List<String> excluded = new ArrayList<>();
    private final Map<String, Object> properties = new LinkedHashMap<>(Map.of(
        "spring.main.web-application-type", "none", "spring.main.banner-mode", "off",
        "spring.data.jpa.repositories.enabled", "false", "spring.jpa.open-in-view", "true",
        "server.address", "127.0.0.1", "server.port", "0", "server.shutdown", "immediate",
        "logging.level.root", "off", "assent.promotion-timeout", "60s"));
    private ConfigurableApplicationContext parent;

    Builder below(ConfigurableApplicationContext context) {
      parent = context;
      return this;
    }

    Builder with(Class<?>... more) {
      sources.addAll(List.of(more));
      return this;
    }

    Builder set(String name, Object value) {
      properties.put(name, value);
      return this;
    }

    Builder withoutStarter() {
      excluded.add(AssentAutoConfiguration.class.getName());
      return this;
    }

    Builder jpa(boolean wanted) {
      if (!wanted) {
        excluded.add(HibernateJpaAutoConfiguration.class.getName());
        sources.remove(Configurations.TwoFactories.class);
      }
      return this;
    }

    Shop start() {
      set("spring.autoconfigure.exclude", String.join(",", excluded));
      var application = new SpringApplicationBuilder(sources.toArray(Class<?>[]::new));
      if (parent != null) {
        application.parent(parent);
      }
      return new Shop(application.registerShutdownHook(false).run(properties.entrySet().stream()
          .map(one -> "--" + one.getKey() + "=" + one.getValue()).toArray(String[]::new)));
    }
  }

  final ConfigurableApplicationContext context;
  final JdbcTemplate orders;
  final JdbcTemplate stock;

  private Shop(ConfigurableApplicationContext context) {
    this.context = context;
    orders = new JdbcTemplate(context.getBean(DataSource.class));
    stock = context.containsBean("stock")
        ? new JdbcTemplate(context.getBean("stock", DataSource.class)) : orders;
  }

  static Builder on(Servers server) {
    return new Builder().set("spring.datasource.url", server.url)
        .set("spring.datasource.hikari.minimum-idle", 1).set("assent.resource", server.resource);
  }

  static Builder on(Servers orders, Servers stock) {
    return new Builder().with(Configurations.TwoPools.class, Configurations.TwoFactories.class)
        .set("orders.jdbc-url", orders.url).set("assent.resources.orders", orders.resource)
        .set("stock.jdbc-url", stock.url).set("assent.resources.stock", stock.resource)
        .set("orders.minimum-idle", 1).set("stock.minimum-idle", 1);
  }

  static Builder onJta() {
    return onJta(Configurations.Jta.class);
  }

  static Builder onJta(Class<? extends Configurations.Jta> beans) {
    return new Builder().withoutStarter().with(beans)
        .set("orders.jdbc-url", Servers.POSTGRESQL.url).set("orders.minimum-idle", 1);
  }

  /** Null without Assent. */
  AssentClient client() {
    return context.getBeanProvider(AssentClient.class).getIfAvailable();
  }

  EntityManager entities(boolean inStock) {
    return SharedEntityManagerCreator.createSharedEntityManager(
        inStock && context.containsBean("stockFactory")
            ? context.getBean("stockFactory", EntityManagerFactory.class)
            : context.getBean(EntityManagerFactory.class));
  }

  Account account(int id) {
    return entities(false).find(Account.class, id);
  }

  Item item(int id) {
    return entities(true).find(Item.class, id);
  }

  TransactionTemplate template() {
    return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
  }

  void transactional(Runnable method) {
    transactional(attributes -> { }, method);
  }

  void transactional(Consumer<TransactionTemplate> attributes, Runnable method) {
    TransactionTemplate template = template();
    attributes.accept(template);
    template.executeWithoutResult(status -> method.run());
  }

  @Override
  public void close() {
    try (context) {
      context.getBeansOfType(HikariDataSource.class).values().stream()
          .filter(HikariDataSource::isRunning).forEach(Shop::awaitIdle);
    }
  }

  /** A join holds its connection until it learns of its caller's rollback. */
  static void awaitIdle(HikariDataSource pool) {
    long giveUp = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    while (pool.getHikariPoolMXBean().getActiveConnections() > 0) {
      assertTrue(System.nanoTime() - giveUp < 0, "a connection leaked");
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
    }
  }
}
