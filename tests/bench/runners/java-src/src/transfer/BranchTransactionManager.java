package transfer;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Connects {@code @Transactional} to a commit protocol that has no Spring transaction manager.
 * Every transaction has a branch in each database. Transactions cannot be nested.
 */
@SuppressWarnings("serial")
final class BranchTransactionManager extends AbstractPlatformTransactionManager {
  record Branch(Pool pool, Connection connection) {}

  interface Protocol {
    GlobalTransaction begin() throws Exception;
  }

  interface GlobalTransaction {
    void start(Branch branch) throws SQLException;

    /** Returns only if all databases have committed. */
    void commit(List<Branch> branches) throws Exception;

    void rollBack(List<Branch> branches) throws Exception;
  }

  private static final class State {
    private final List<Branch> branches = new ArrayList<>();
    private GlobalTransaction global;
  }

  private final List<? extends Pool> pools;
  private final Protocol protocol;

  BranchTransactionManager(List<? extends Pool> pools, Protocol protocol) {
    this.pools = pools;
    this.protocol = protocol;
  }

  @Override
  protected Object doGetTransaction() {
    return new State();
  }

  @Override
  protected void doBegin(Object transaction, TransactionDefinition definition) {
    State state = (State) transaction;
    try {
      state.global = protocol.begin();
      for (Pool pool : pools) {
        Branch branch = new Branch(pool, pool.dataSource().getConnection());
        TransactionSynchronizationManager.bindResource(pool.dataSource(),
            new ConnectionHolder(branch.connection()));
        state.branches.add(branch);
        state.global.start(branch);
      }
    } catch (Exception e) {
      doCleanupAfterCompletion(state);
      throw new CannotCreateTransactionException("cannot start the branches", e);
    }
  }

  @Override
  protected void doCommit(DefaultTransactionStatus status) {
    State state = (State) status.getTransaction();
    try {
      state.global.commit(state.branches);
    } catch (Exception e) {
      throw new TransactionSystemException("the commit failed", e);
    }
  }

  @Override
  protected void doRollback(DefaultTransactionStatus status) {
    State state = (State) status.getTransaction();
    try {
      state.global.rollBack(state.branches);
    } catch (Exception e) {
      throw new TransactionSystemException("the rollback failed", e);
    }
  }

  @Override
  protected void doCleanupAfterCompletion(Object transaction) {
    for (Branch branch : ((State) transaction).branches) {
      TransactionSynchronizationManager.unbindResource(branch.pool().dataSource());
      try {
        branch.connection().close();
      } catch (SQLException e) {
        throw new TransactionSystemException("cannot return a connection", e);
      }
    }
  }
}
