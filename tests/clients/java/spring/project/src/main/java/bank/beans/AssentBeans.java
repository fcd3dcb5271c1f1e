package bank.beans;

import assent.AssentClient;
import assent.AssentDataSource;
import assent.javax.AssentTransactionManager;
import com.zaxxer.hikari.HikariDataSource;
import javax.sql.DataSource;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.jta.JtaTransactionManager;

/** The transaction manager and the data sources: Assent with HikariCP. */
public class AssentBeans {
  @Bean
  AssentClient assent() {
    return new AssentClient();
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
