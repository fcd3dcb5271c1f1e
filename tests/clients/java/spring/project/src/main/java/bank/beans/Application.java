package bank.beans;

import javax.sql.DataSource;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.EnableTransactionManagement;

/** The beans that do not depend on the transaction manager. */
@EnableTransactionManagement
public class Application {
  @Bean
  Propagations methods() {
    return new Propagations() {};
  }

  @Bean
  JdbcTemplate postgresqlTemplate(DataSource postgresql) {
    return new JdbcTemplate(postgresql);
  }

  @Bean
  JdbcTemplate mariadbTemplate(DataSource mariadb) {
    return new JdbcTemplate(mariadb);
  }
}
