package transfer;

import io.seata.core.exception.TransactionException;
import io.seata.core.model.GlobalStatus;
import io.seata.rm.RMClient;
import io.seata.tm.TMClient;
import io.seata.tm.api.GlobalTransactionContext;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import transfer.BranchTransactionManager.Branch;
import transfer.BranchTransactionManager.GlobalTransaction;

/**
 * Seata's XA mode, with its server in a child process. A transaction makes the calls that
 * {@code @GlobalTransactional} makes around one local transaction for each database.
 */
final class SeataMode {
  private static final String APPLICATION = "bench";
  private static final String GROUP = "default_tx_group";

  private record SeataPool(HikariPool pool, SeataDataSource dataSource) implements Pool {
    @Override
    public Database database() {
      return pool.database();
    }

    @Override
    public void resize(int size) {
      pool.resize(size);
    }

    @Override
    public void drain() throws InterruptedException {
      pool.drain();
    }
  }

  private SeataMode() {}

  static Bank start(Path folder, List<Database> databases)
      throws IOException, InterruptedException {
    Map.of("config.type", "file",
        "config.file.name", "file.conf", // It need not exist.
        "registry.type", "file",
        "service.vgroupMapping." + GROUP, "default",
        "service.default.grouplist", SeataServer.start(folder),
        // A request would wait for the thread that merges them, which polls every millisecond.
        "transport.enableRmClientBatchSendRequest", "false",
        "transport.enableTmClientBatchSendRequest", "false").forEach(System::setProperty);
    TMClient.init(APPLICATION, GROUP);
    RMClient.init(APPLICATION, GROUP);
    List<Pool> pools = new ArrayList<>();
    for (Database database : databases) {
      HikariPool pool = HikariPool.of(database);
      pools.add(new SeataPool(pool, new SeataDataSource(pool)));
      pool.drain(); // Seata has opened a connection to identify the database.
    }
    return Application.start(pools, new BranchTransactionManager(pools, SeataTransaction::new));
  }

  private static final class SeataTransaction implements GlobalTransaction {
    private final io.seata.tm.api.GlobalTransaction global = GlobalTransactionContext.createNew();

    SeataTransaction() throws TransactionException {
      global.begin();
    }

    /** Registers the branch at the server, and starts it. */
    @Override
    public void start(Branch branch) throws SQLException {
      branch.connection().setAutoCommit(false);
    }

    @Override
    public void commit(List<Branch> branches) throws SQLException, TransactionException {
      for (Branch branch : branches) {
        branch.connection().commit(); // Only prepares the branch.
        branch.connection().close(); // The server's request to commit may need it.
      }
      global.commit();
      // Seata also returns normally if it has left a branch to a later retry.
      if (global.getLocalStatus() != GlobalStatus.Committed) {
        throw new TransactionException(global.getXid() + " is " + global.getLocalStatus());
      }
    }

    @Override
    public void rollBack(List<Branch> branches) throws SQLException, TransactionException {
      for (Branch branch : branches) {
        branch.connection().rollback();
      }
      global.rollback();
    }
  }
}
