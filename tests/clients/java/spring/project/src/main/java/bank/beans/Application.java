package bank.beans;

import javax.sql.DataSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ImportResource;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * The beans that do not depend on the transaction manager.
 *
 * <p>The CGLIB in Debian's Spring does not load. So no class is annotated with Configuration, XML
 * takes the place of EnableTransactionManagement, and transactional beans have interfaces.
 */
@ImportResource("classpath:transactions.xml")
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
