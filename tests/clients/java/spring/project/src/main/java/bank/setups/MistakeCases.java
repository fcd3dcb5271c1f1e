package bank.setups;

import assent.AssentClient;
import assent.AssentDataSource;
import bank.beans.Database;
import bank.beans.Propagations;
import bank.transcript.Case;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import com.zaxxer.hikari.HikariDataSource;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Transactions that write to MariaDB, and then to a misconfigured data source for PostgreSQL. */
public class MistakeCases implements Cases {
  private final Propagations methods;
  private final AssentClient assent;
  private final JdbcTemplate mariadb;

  MistakeCases(Propagations methods, AssentClient assent, JdbcTemplate mariadbTemplate) {
    this.methods = methods;
    this.assent = assent;
    this.mariadb = mariadbTemplate;
  }

  @Override
  public void addTo(Transcript transcript) {
    transcript.add("misspelt resource", c -> writeAs(c, "bank_gp"));
    transcript.add("resource of another database", c -> writeAs(c, "bank_my"));
    transcript.add("outer pool starts in a transaction", c -> writeThroughOuterPool(c, false));
    transcript.add("outer pool starts early", c -> writeThroughOuterPool(c, true));
  }

  private void writeThroughOuterPool(Case c, boolean startEarly) throws Exception {
    try (HikariDataSource inner = Database.POSTGRESQL.pool();
        HikariDataSource outer = new HikariDataSource()) {
      outer.setDataSource(new AssentDataSource(assent, "bank_pg", inner));
      if (startEarly) {
        outer.getConnection().close();
      }
      write(c, outer);
    }
  }

  private void writeAs(Case c, String resource) throws Exception {
    try (HikariDataSource pool = Database.POSTGRESQL.pool()) {
      write(c, new AssentDataSource(assent, resource, pool));
    }
  }

  private void write(Case c, DataSource postgresql) throws Exception {
    methods.required(() -> {
      c.write(mariadb, "inner");
      c.write(new JdbcTemplate(postgresql), "inner");
    });
  }
}
