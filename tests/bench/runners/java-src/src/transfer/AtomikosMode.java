package transfer;

import com.atomikos.icatch.jta.UserTransactionManager;
import com.atomikos.jdbc.AtomikosDataSourceBean;
import jakarta.transaction.SystemException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.springframework.transaction.jta.JtaTransactionManager;

/** Atomikos TransactionsEssentials in the application's process, on its own pools. */
final class AtomikosMode {
  private record AtomikosPool(Database database, AtomikosDataSourceBean dataSource)
      implements Pool {
    @Override
    public void resize(int size) throws SQLException {
      dataSource.setPoolSize(size);
      dataSource.init();
    }

    @Override
    public void drain() {
      dataSource.close();
    }
  }

  private AtomikosMode() {}

  static Bank start(Path folder, List<Database> databases) throws SystemException {
    Map.of("enable_logging", "true", // Every record of the log is fsynced.
        "log_base_dir", folder.toString(),
        "tm_unique_name", "bench",
        "default_jta_timeout", "60000", // As with the other managers.
        "max_actives", "-1",
        "checkpoint_interval", "10000",
        "throw_on_heuristic", "true",
        // A recovery scan opens connections, which a measurement must not do.
        "recovery_delay", "86400000")
        .forEach((name, value) -> System.setProperty("com.atomikos.icatch." + name, value));
    UserTransactionManager atomikos = new UserTransactionManager();
    atomikos.init();
    return Application.start(databases.stream().map(AtomikosMode::pool).toList(),
        new JtaTransactionManager(atomikos, atomikos));
  }

  private static Pool pool(Database database) {
    AtomikosDataSourceBean source = new AtomikosDataSourceBean();
    source.setUniqueResourceName(database.resource());
    source.setXaDataSourceClassName(database.xaDataSourceClass().getName());
    source.getXaProperties().setProperty("url", database.jdbcUrl());
    // Without a lifetime, Atomikos tests each connection that is borrowed.
    source.setMaxLifetime(86_400);
    return new AtomikosPool(database, source);
  }
}
