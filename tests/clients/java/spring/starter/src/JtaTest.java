import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_SERIALIZABLE;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;

import assent.AssentClient;
import assent.AssentDataSource;
import assent.ClientOptions;
import assent.jakarta.AssentTransactionManager;
import com.zaxxer.hikari.HikariDataSource;
import jakarta.jms.Connection;
import jakarta.jms.ConnectionFactory;
import jakarta.jms.Message;
import jakarta.jms.MessageConsumer;
import jakarta.jms.Queue;
import jakarta.jms.Session;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.jpa.EntityManagerFactoryBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import shop.orders.Account;

/** AssentTransactionManager under Spring's JtaTransactionManager, without the starter. */
final class JtaTest {
  private static final Servers PG = Servers.POSTGRESQL;
  private static final String DEBIT = "UPDATE shop_account SET amount = amount - 1 WHERE id = 0";
  private static final BlockingQueue<String> EVENTS = new LinkedBlockingQueue<>();

  static class PrimaryPool extends Configurations.Jta {
    @Bean
    @Primary
    @ConfigurationProperties("orders")
    @Override
    HikariDataSource pool() {
      return new HikariDataSource();
    }
  }

  static class LocalFactory {
    @Bean
    LocalContainerEntityManagerFactoryBean local(EntityManagerFactoryBuilder builder,
        @Qualifier("dataSource") DataSource source) {
      return builder.dataSource(source).packages("shop").build();
    }
  }

  record Debited(int number) {}

  static class Listeners {
    @TransactionalEventListener
    void committed(Debited event) {
      EVENTS.add(event.number() + " committed "
          + PG.query("SELECT amount FROM shop_account WHERE id = 0"));
    }

    @TransactionalEventListener(phase = TransactionPhase.AFTER_ROLLBACK)
    void rolledBack(Debited event) {
      EVENTS.add(event.number() + " rolled back");
    }
  }

  /** A queue with one message, whose first delivery fails. */
  static class Broker {
    private final BlockingQueue<Message> queue =
        new LinkedBlockingQueue<>(List.of(mock(Message.class, (name, arguments) -> null)));
    private volatile boolean failed;

    @Bean
    ConnectionFactory broker() {
      Connection connection = mock(Connection.class, (name, arguments) ->
          name.equals("createSession") ? session((boolean) arguments[0]) : null);
      return mock(ConnectionFactory.class, (name, arguments) -> connection);
    }

    /** If it is transacted, it returns the messages that it has not committed. */
    private Session session(boolean transacted) {
      BlockingQueue<Message> received = new LinkedBlockingQueue<>();
      MessageConsumer consumer = mock(MessageConsumer.class, (name, arguments) -> {
        Message message = name.equals("receive") ? queue.poll(20, MILLISECONDS) : null;
        if (message != null && transacted) {
          received.add(message);
        }
        return message;
      });
      return mock(Session.class, (name, arguments) -> switch (name) {
        case "createQueue" -> mock(Queue.class, (any, unused) -> null);
        case "createConsumer" -> consumer;
        case "getTransacted" -> transacted;
        case "getAcknowledgeMode" -> Session.AUTO_ACKNOWLEDGE;
        case "commit" -> received.poll();
        case "rollback", "close" -> received.drainTo(queue);
        default -> null;
      });
    }

    @JmsListener(destination = "orders")
    void receive(Message message) {
      if (!failed) {
        failed = true;
        throw new ArithmeticException();
      }
      EVENTS.add("delivered again");
    }
  }

  private interface Methods {
    Object call(String name, Object[] arguments) throws InterruptedException;
  }

  private static <T> T mock(Class<T> type, Methods methods) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type},
        (self, method, arguments) -> switch (method.getName()) {
          case "equals" -> self == arguments[0];
          case "hashCode" -> System.identityHashCode(self);
          case "toString" -> type.getName();
          default -> methods.call(method.getName(), arguments);
        }));
  }

  @BeforeEach
  void reset() {
    PG.reset();
    EVENTS.clear();
  }

  private static void assertRefused(String remedy, Executable method) {
    String message = assertThrows(InvalidDataAccessApiUsageException.class, method).getMessage();
    assertTrue(message.contains(remedy), message);
  }

  @Test
  void aPrimaryPoolIsRefusedOnlyWhereItWouldBypassATransaction() {
    try (Shop shop = Shop.onJta(PrimaryPool.class).start()) {
      assertRefused("move @Primary", () -> shop.transactional(() -> shop.orders.update(DEBIT)));
      assertRefused("move @Primary", () -> shop.client().run(tx -> shop.orders.update(DEBIT)));
      assertRefused("give it the AssentDataSource",
          () -> shop.transactional(() -> shop.account(0).amount--));
      assertEquals(100, PG.amounts("shop_account").get(0));
      shop.transactional(() -> {
        shop.transactional(one -> one.setPropagationBehavior(PROPAGATION_NOT_SUPPORTED),
            () -> shop.orders.update(DEBIT));
        assertRefused("move @Primary", () -> shop.orders.update(DEBIT));
        new JdbcTemplate(shop.context.getBean("dataSource", DataSource.class)).update(DEBIT);
      });
      shop.orders.update(DEBIT);
    }
    assertEquals(97, PG.amounts("shop_account").get(0));
  }

  @Test
  void aFactoryWithoutJtaIsRefusedOnlyWhereItWouldLoseChanges() {
    try (Shop shop = Shop.onJta().with(LocalFactory.class).start()) {
      EntityManagerFactory factory = shop.context.getBean(EntityManagerFactory.class);
      Account added = new Account();
      added.id = Servers.ROWS;
      Runnable debit = () -> shop.account(0).amount--;
      assertRefused("setJtaDataSource", () -> shop.transactional(debit));
      assertRefused("setJtaDataSource",
          () -> shop.transactional(() -> shop.entities(false).persist(added)));
      try (EntityManager view = factory.createEntityManager()) {
        TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(view));
        assertRefused("setJtaDataSource", () -> shop.transactional(debit));
      } finally {
        TransactionSynchronizationManager.unbindResource(factory);
      }
      shop.transactional(() -> assertEquals(100, shop.account(0).amount));
      new TransactionTemplate(new JpaTransactionManager(factory))
          .executeWithoutResult(status -> debit.run());
    }
    assertEquals(99, PG.amounts("shop_account").get(0));
  }

  @Test
  void aCalledServicesListenersRunInOrderAfterTheOutcome() throws Exception {
    try (Shop shop = Shop.onJta().with(Listeners.class).jpa(false).start()) {
      for (String outcome : List.of("committed [99]", "rolled back")) {
        shop.template().executeWithoutResult(caller -> {
          String context = shop.client().current().orElseThrow().context();
          CompletableFuture.runAsync(() -> shop.client().join(context, tx -> {
            shop.orders.update(DEBIT);
            shop.transactional(() -> shop.context.publishEvent(new Debited(1)));
            shop.transactional(() -> shop.context.publishEvent(new Debited(2)));
          })).join();
          assertEquals(List.of(), List.copyOf(EVENTS));
          if (outcome.equals("rolled back")) {
            caller.setRollbackOnly();
          }
        });
        assertEquals("1 " + outcome, EVENTS.poll(60, SECONDS));
        assertEquals("2 " + outcome, EVENTS.poll(60, SECONDS));
      }
      shop.transactional(() -> shop.context.publishEvent(new Debited(3)));
    }
    assertEquals(List.of("3 committed [99]"), List.copyOf(EVENTS));
  }

  @Test
  void aCommitWithoutWritesReachesTheListeners() throws Exception {
    try (Shop shop = Shop.onJta().with(Listeners.class).jpa(false).start()) {
      shop.client().run(caller -> {
        String context = caller.context();
        CompletableFuture.runAsync(() -> shop.client().join(context,
            tx -> shop.transactional(() -> shop.context.publishEvent(new Debited(1))))).join();
      });
      assertEquals("1 committed [100]", EVENTS.poll(60, SECONDS));
    }
  }

  @Test
  void aMessageWhoseTransactionRollsBackIsDeliveredAgain() throws Exception {
    Shop shop = Shop.onJta().with(Broker.class).jpa(false).set("spring.jms.cache.enabled", false)
        .start();
    try (shop) {
      assertEquals("delivered again", EVENTS.poll(60, SECONDS));
    }
  }

  /** Spring without Boot, on one connection that no pool resets. */
  private static final class Plain implements AutoCloseable {
    private final AssentClient client;
    private final SingleConnectionDataSource connection;
    private final AssentTransactionManager jta;
    private final JdbcTemplate jdbc;
    private final TransactionTemplate template;

    Plain(Servers server, boolean localFirst) {
      client = new AssentClient(new ClientOptions().localFirst(localFirst));
      connection = new SingleConnectionDataSource(server.url, true);
      jta = new AssentTransactionManager(client);
      jdbc = new JdbcTemplate(new AssentDataSource(client, server.resource, connection));
      JtaTransactionManager manager = new JtaTransactionManager(jta, jta);
      manager.setAllowCustomIsolationLevels(true);
      template = new TransactionTemplate(manager);
    }

    @Override
    public void close() {
      client.close();
      connection.destroy();
    }
  }

  @ParameterizedTest
  @EnumSource
  void isolationAppliesToTheTransactionThatItsMethodBegins(Servers server) throws Exception {
    try (Plain spring = new Plain(server, false)) {
      String query = server == PG ? "SHOW transaction_isolation" : "SELECT lower(@@tx_isolation)";
      String usual = spring.jdbc.queryForObject(query, String.class);
      spring.template.setIsolationLevel(ISOLATION_SERIALIZABLE);
      Callable<String> method =
          () -> spring.template.execute(status -> spring.jdbc.queryForObject(query, String.class));
      assertEquals("serializable", method.call());
      spring.jta.begin();
      assertEquals(usual, method.call());
      spring.jta.commit();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void readOnlyReachesTheDatabaseWithLocalFirst(boolean localFirst) {
    try (Plain spring = new Plain(PG, localFirst)) {
      Runnable debit = () -> spring.template.execute(status -> spring.jdbc.update(DEBIT));
      spring.template.setReadOnly(true);
      if (localFirst) {
        assertThrows(DataAccessException.class, debit::run);
      } else {
        debit.run();
      }
      spring.template.setReadOnly(false);
      debit.run();
    }
    assertEquals(localFirst ? 99 : 98, PG.amounts("shop_account").get(0));
  }
}
