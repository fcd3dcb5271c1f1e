package transfer;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import transfer.BranchTransactionManager.Branch;
import transfer.BranchTransactionManager.GlobalTransaction;

/**
 * The bare equivalent of Assent: hand-written XA statements, and one round trip to a log between
 * the phases. It has no checks and no recovery.
 */
final class XaMode {
  private interface Step {
    void run(Branch branch) throws SQLException;
  }

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final AtomicLong transactions = new AtomicLong();
  private final DecisionLog log;

  private XaMode(DecisionLog log) {
    this.log = log;
  }

  static Bank start(Path folder, List<Database> databases) throws IOException {
    XaMode mode = new XaMode(DecisionLog.start(folder.resolve("decisions")));
    List<HikariPool> pools = databases.stream().map(HikariPool::of).toList();
    return Application.start(pools,
        new BranchTransactionManager(pools, () -> mode.new XaTransaction()));
  }

  private final class XaTransaction implements GlobalTransaction {
    private final long number = transactions.incrementAndGet();

    @Override
    public void start(Branch branch) throws SQLException {
      if (isPostgresql(branch)) {
        branch.connection().setAutoCommit(false); // BEGIN is sent with the first statement.
      } else {
        execute(branch, "XA START " + xid(branch));
      }
    }

    @Override
    public void commit(List<Branch> branches) throws Exception {
      concurrently(branches, this::prepare);
      log.record();
      concurrently(branches, this::commitPrepared);
    }

    @Override
    public void rollBack(List<Branch> branches) throws SQLException {
      for (Branch branch : branches) {
        if (isPostgresql(branch)) {
          branch.connection().rollback();
        } else {
          endAnd("XA ROLLBACK ", branch);
        }
      }
    }

    private void prepare(Branch branch) throws SQLException {
      if (isPostgresql(branch)) {
        execute(branch, "PREPARE TRANSACTION " + xid(branch));
        branch.connection().setAutoCommit(true); // Sends nothing, because no transaction is open.
      } else {
        endAnd("XA PREPARE ", branch);
      }
    }

    private void commitPrepared(Branch branch) throws SQLException {
      execute(branch, (isPostgresql(branch) ? "COMMIT PREPARED " : "XA COMMIT ") + xid(branch));
    }

    /** MariaDB's driver sends a batch in one round trip. */
    private void endAnd(String command, Branch branch) throws SQLException {
      try (Statement statement = branch.connection().createStatement()) {
        statement.addBatch("XA END " + xid(branch));
        statement.addBatch(command + xid(branch));
        statement.executeBatch();
      }
    }

    private String xid(Branch branch) {
      return "'java-xa-" + number + "-" + branch.pool().database().resource() + "'";
    }
  }

  /** The calling thread takes the first branch. It waits for the others even if that one fails. */
  private void concurrently(List<Branch> branches, Step step)
      throws SQLException, InterruptedException, ExecutionException {
    List<Future<?>> others = new ArrayList<>();
    for (Branch branch : branches.subList(1, branches.size())) {
      others.add(threads.submit(() -> {
        step.run(branch);
        return null;
      }));
    }
    try {
      step.run(branches.get(0));
    } finally {
      for (Future<?> other : others) {
        other.get();
      }
    }
  }

  private static boolean isPostgresql(Branch branch) {
    return branch.pool().database().isPostgresql();
  }

  private static void execute(Branch branch, String sql) throws SQLException {
    try (Statement statement = branch.connection().createStatement()) {
      statement.setEscapeProcessing(false);
      statement.execute(sql);
    }
  }
}
