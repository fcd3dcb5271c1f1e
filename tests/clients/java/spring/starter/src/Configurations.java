import assent.AssentClient;
import assent.AssentDataSource;
import assent.jakarta.AssentTransactionManager;
import com.zaxxer.hikari.HikariDataSource;
import jakarta.transaction.Synchronization;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.jpa.EntityManagerFactoryBuilder;
import org.springframework.boot.persistence.autoconfigure.EntityScan;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.Environment;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.transaction.jta.JtaAfterCompletionSynchronization;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.jta.JtaTransactionObject;
import org.springframework.transaction.support.TransactionSynchronization;

/** The parts from which the tests assemble applications. */
final class Configurations {
  private Configurations() {}

  @EnableAutoConfiguration
  @EntityScan("shop")
  static class Base {}

  static class TwoPools {
    @Bean
    @Primary
    @ConfigurationProperties("orders")
    HikariDataSource orders() {
      return new HikariDataSource();
    }

    @Bean
    @ConfigurationProperties("stock")
    HikariDataSource stock() {
      return new HikariDataSource();
    }
  }

  static class TwoFactories {
    @Bean
    @Primary
    LocalContainerEntityManagerFactoryBean ordersFactory(EntityManagerFactoryBuilder builder,
        @Qualifier("orders") DataSource source) {
      return builder.dataSource(source).packages("shop.orders").persistenceUnit("orders").build();
    }

    @Bean
    LocalContainerEntityManagerFactoryBean stockFactory(EntityManagerFactoryBuilder builder,
        @Qualifier("stock") DataSource source) {
      return builder.dataSource(source).packages("shop.stock").persistenceUnit("stock").build();
    }
  }

  /** The integration without the starter. */
  static class Jta {
    @Bean
    AssentClient assent() {
      return new AssentClient();
    }

    @Bean(defaultCandidate = false)
    @ConfigurationProperties("orders")
    HikariDataSource pool() {
      return new HikariDataSource();
    }

    @Bean
    DataSource dataSource(AssentClient client, @Qualifier("pool") DataSource pool) {
      return new AssentDataSource(client, Servers.POSTGRESQL.resource, pool);
    }

    @Bean
    JtaTransactionManager transactionManager(AssentClient client, Environment environment) {
      AssentTransactionManager jta = new AssentTransactionManager(client);
      return environment.containsProperty("seeded-bug") ? new WithoutEarlyFlush(jta)
          : new JtaTransactionManager(jta, jta);
    }
  }

  /** Hides the end of a method from Assent, which then behaves as its first release did. */
  @SuppressWarnings("serial")
  private static final class WithoutEarlyFlush extends JtaTransactionManager {
    private final AssentTransactionManager jta;

    WithoutEarlyFlush(AssentTransactionManager jta) {
      super(jta, jta);
      this.jta = jta;
    }

    @Override
    protected void doRegisterAfterCompletionWithJtaTransaction(JtaTransactionObject transaction,
        List<TransactionSynchronization> synchronizations) {
      Synchronization hidden = new JtaAfterCompletionSynchronization(synchronizations);
      jta.registerInterposedSynchronization(new Synchronization() {
        @Override
        public void beforeCompletion() {}

        @Override
        public void afterCompletion(int status) {
          hidden.afterCompletion(status);
        }
      });
    }
  }
}
