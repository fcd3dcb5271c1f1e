package bank.beans;

import assent.AssentClient;
import assent.AssentDataSource;
import assent.ClientOptions;
import assent.Timeouts;
import assent.javax.AssentTransactionManager;
import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import javax.sql.DataSource;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.jta.JtaTransactionManager;

/** The transaction manager and the data sources: Assent with HikariCP. */
public class AssentBeans {
  @Bean
  AssentClient assent() {
    // On a busy machine, class loading can use up the default time for the first call.
    Duration hang = Duration.ofMinutes(1);
    return new AssentClient(
        new ClientOptions().timeouts(new Timeouts(hang, hang, hang, hang, hang)));
  }

  @Bean
  AssentTransactionManager jta(AssentClient assent) {
    return new AssentTransactionManager(assent);
  }

  @Bean
  JtaTransactionManager transactionManager(AssentTransactionManager jta) {
    return new JtaTransactionManager(jta, jta);
  }

  @Bean
  HikariDataSource postgresqlPool() {
    return Database.POSTGRESQL.pool();
  }

  @Bean
  HikariDataSource mariadbPool() {
    return Database.MARIADB.pool();
  }

  @Bean
  DataSource postgresql(AssentClient assent, DataSource postgresqlPool) {
    return new AssentDataSource(assent, "bank_pg", postgresqlPool);
  }

  @Bean
  DataSource mariadb(AssentClient assent, DataSource mariadbPool) {
    return new AssentDataSource(assent, "bank_my", mariadbPool);
  }
}
