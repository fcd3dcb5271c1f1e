package transfer;

import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Moves money from PostgreSQL, through JPA, to MariaDB, through JDBC. */
@Service
public class Teller {
  private final Accounts accounts;
  private final JdbcTemplate mariadb;

  Teller(Accounts accounts, @Qualifier("my") DataSource my) {
    this.accounts = accounts;
    this.mariadb = new JdbcTemplate(my);
  }

  /** The debit is not flushed before the commit, unless {@code ending} does so. */
  @Transactional
  public void transfer(long amount, Runnable ending) {
    accounts.findById(1L).orElseThrow().debit(amount);
    mariadb.update("UPDATE accounts SET balance = balance + ? WHERE id = 2", amount);
    ending.run();
  }
}
