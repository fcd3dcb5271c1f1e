package bank.setups;

import assent.AssentClient;
import assent.AssentDataSource;
import assent.ClientOptions;
import assent.Timeouts;
import assent.javax.AssentTransactionManager;
import bank.beans.Propagations;
import bank.transcript.Case;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.context.support.GenericXmlApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Servers that are down. CLOSED_ADDRESS is a HOST:PORT that refuses connections. */
public class OutageCases implements Cases {
  private final String closed = Objects.requireNonNull(System.getenv("CLOSED_ADDRESS"));
  private final Propagations methods;
  private final AssentClient assent;
  private final DataSource postgresqlPool;
  private final DataSource mariadbPool;
  private final JdbcTemplate postgresql;
  private final JdbcTemplate mariadb;

  OutageCases(Propagations methods, AssentClient assent, DataSource postgresqlPool,
      DataSource mariadbPool, JdbcTemplate postgresqlTemplate, JdbcTemplate mariadbTemplate) {
    this.methods = methods;
    this.assent = assent;
    this.postgresqlPool = postgresqlPool;
    this.mariadbPool = mariadbPool;
    this.postgresql = postgresqlTemplate;
    this.mariadb = mariadbTemplate;
  }

  @Override
  public void addTo(Transcript transcript) {
    transcript.add("coordinator down", c -> writeWith(c, new ClientOptions().coordinators(closed)));
    transcript.add("agent unreachable", c -> writeWith(c, new ClientOptions().agents(closed)));
    transcript.add("agent unreachable, XML", c -> {
      try (var context = new GenericXmlApplicationContext("client.xml")) {
        writeWith(c, context.getBean(AssentClient.class));
      }
    });
    transcript.add("database down", this::writeToClosedPort);
    transcript.add("postgresql connection lost", c -> methods.required(() -> {
      c.write("inner");
      int pid = postgresql.queryForObject("SELECT pg_backend_pid()", Integer.class);
      new JdbcTemplate(postgresqlPool).execute("SELECT pg_terminate_backend(" + pid + ", 60000)");
    }));
    transcript.add("mariadb connection lost", c -> methods.required(() -> {
      c.write("inner");
      int id = mariadb.queryForObject("SELECT connection_id()", Integer.class);
      new JdbcTemplate(mariadbPool).execute("KILL " + id);
    }));
  }

  private void writeWith(Case c, ClientOptions options) {
    Duration retry = Duration.ofSeconds(1);
    Timeouts usual = Timeouts.DEFAULT;
    options.timeouts(new Timeouts(usual.attempt(), retry, retry, usual.commit(), retry));
    try (AssentClient client = new AssentClient(options)) {
      writeWith(c, client);
    }
  }

  private void writeWith(Case c, AssentClient client) {
    AssentTransactionManager jta = new AssentTransactionManager(client);
    new TransactionTemplate(new JtaTransactionManager(jta, jta)).execute(status -> {
      c.write(new JdbcTemplate(new AssentDataSource(client, "bank_pg", postgresqlPool)), "inner");
      c.write(new JdbcTemplate(new AssentDataSource(client, "bank_my", mariadbPool)), "inner");
      return null;
    });
  }

  private void writeToClosedPort(Case c) throws Exception {
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl("jdbc:postgresql://" + closed + "/bank");
      methods.required(() -> {
        c.write(mariadb, "inner");
        c.write(new JdbcTemplate(new AssentDataSource(assent, "bank_pg", pool)), "inner");
      });
    }
  }
}
