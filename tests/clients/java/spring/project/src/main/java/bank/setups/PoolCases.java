package bank.setups;

import assent.AssentClient;
import assent.AssentDataSource;
import bank.beans.Database;
import bank.beans.Propagations;
import bank.transcript.Case;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import com.zaxxer.hikari.HikariDataSource;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import javax.transaction.UserTransaction;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.IsolationLevelDataSourceAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Unusual pool settings, isolation levels, and local transactions on an AssentDataSource. */
public class PoolCases implements Cases {
  /** A case's use of its own data sources. */
  private interface Use {
    void run(Case c, List<JdbcTemplate> databases) throws Exception;
  }

  private static final Consumer<HikariDataSource> ONE_CONNECTION =
      pool -> pool.setMaximumPoolSize(1);

  private final Propagations methods;
  private final AssentClient assent;
  private final UserTransaction jta;

  PoolCases(Propagations methods, AssentClient assent, UserTransaction jta) {
    this.methods = methods;
    this.assent = assent;
    this.jta = jta;
  }

  @Override
  public void addTo(Transcript transcript) {
    transcript.add("one connection", with(ONE_CONNECTION, source -> source, this::alternate));
    transcript.add("autoCommit off", with(ONE_CONNECTION.andThen(pool -> pool.setAutoCommit(false)),
        source -> source, this::alternate));
    transcript.add("isolation adapter",
        with(ONE_CONNECTION, PoolCases::isolationAdapter, this::changeIsolation));
    transcript.add("local transactions",
        with(ONE_CONNECTION, source -> source, PoolCases::alternateLocally));
    transcript.add("exhausted pool", with(ONE_CONNECTION.andThen(pool -> {
      pool.setMinimumIdle(1); // Opened at the start, which has no timeout.
      pool.setConnectionTimeout(1000);
    }), source -> source, this::exhaust));
  }

  private Case.Body with(Consumer<HikariDataSource> settings, UnaryOperator<DataSource> wrapper,
      Use use) {
    return c -> {
      try (HikariDataSource postgresql = Database.POSTGRESQL.pool();
          HikariDataSource mariadb = Database.MARIADB.pool()) {
        List.of(postgresql, mariadb).forEach(settings);
        use.run(c, List.of(
            new JdbcTemplate(wrapper.apply(new AssentDataSource(assent, "bank_pg", postgresql))),
            new JdbcTemplate(wrapper.apply(new AssentDataSource(assent, "bank_my", mariadb)))));
      }
    };
  }

  /** A commit, a rollback, a write outside any transaction, and another commit. */
  private void alternate(Case c, List<JdbcTemplate> databases) throws Exception {
    methods.required(() -> write(c, databases, "first"));
    c.catching(() -> methods.required(() -> {
      write(c, databases, "undone");
      throw new IllegalArgumentException();
    }));
    write(c, databases, "outside");
    methods.required(() -> write(c, databases, "last"));
  }

  private static void alternateLocally(Case c, List<JdbcTemplate> databases) {
    for (JdbcTemplate database : databases) {
      TransactionTemplate local =
          new TransactionTemplate(new DataSourceTransactionManager(database.getDataSource()));
      local.execute(status -> {
        c.write(database, "undone");
        status.setRollbackOnly();
        return null;
      });
      local.execute(status -> {
        c.write(database, "last");
        return null;
      });
    }
  }

  private void exhaust(Case c, List<JdbcTemplate> databases) throws Exception {
    methods.required(() -> {
      write(c, databases, "before");
      methods.requiresNew(() -> write(c, databases, "inner"));
    });
  }

  private void changeIsolation(Case c, List<JdbcTemplate> databases) {
    JtaTransactionManager manager = new JtaTransactionManager(jta);
    manager.setAllowCustomIsolationLevels(true);
    noteIsolation(c, databases, manager, TransactionDefinition.ISOLATION_DEFAULT, "first");
    noteIsolation(c, databases, manager, TransactionDefinition.ISOLATION_SERIALIZABLE, "strict");
    noteIsolation(c, databases, manager, TransactionDefinition.ISOLATION_DEFAULT, "last");
  }

  private static void noteIsolation(Case c, List<JdbcTemplate> databases,
      PlatformTransactionManager manager, int level, String label) {
    TransactionTemplate transaction = new TransactionTemplate(manager);
    transaction.setIsolationLevel(level);
    transaction.execute(status -> {
      write(c, databases, label);
      c.note(databases.get(0).queryForObject("SHOW transaction_isolation", String.class));
      c.note(databases.get(1).queryForObject("SELECT @@tx_isolation", String.class));
      return null;
    });
  }

  private static DataSource isolationAdapter(DataSource source) {
    IsolationLevelDataSourceAdapter adapter = new IsolationLevelDataSourceAdapter();
    adapter.setTargetDataSource(source);
    return adapter;
  }

  private static void write(Case c, List<JdbcTemplate> databases, String label) {
    databases.forEach(database -> c.write(database, label));
  }
}
