package assent.spring;

import assent.AbortedException;
import assent.AssentException;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.generated.ErrorTable.Condition;
import assent.internal.generated.ErrorTable.Phase;
import assent.internal.transaction.Demarcated;
import assent.internal.values.Causes;
import java.sql.SQLException;
import java.util.List;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.UnexpectedRollbackException;

/**
 * Commits a transaction. Each entity manager commits as usual, and the COMMIT on its connection
 * commits the next one; the last COMMIT ends the unit. So all have flushed before anything is
 * prepared, and each learns the global outcome as the result of its own COMMIT.
 */
final class CommitChain {
  private final Demarcated work;
  private final List<PersistenceUnit.Context> contexts;
  private final MemberConnection.Commit afterFlush;
  private boolean succeeded;
  /** The error of the innermost step. The outer steps fail only because of it. */
  private RuntimeException failure;

  CommitChain(Demarcated work, List<PersistenceUnit.Context> contexts,
      MemberConnection.Commit afterFlush) {
    this.work = work;
    this.contexts = contexts;
    this.afterFlush = afterFlush;
  }

  /** After an exception the unit may still have to be rolled back. */
  void run() {
    try {
      commitFrom(0);
    } catch (SQLException e) {
      if (failure == null) {
        DataAccessException translated =
            new SQLExceptionSubclassTranslator().translate("JDBC commit", null, e);
        failure = translated != null ? translated
            : new TransactionSystemException("JDBC commit failed", e);
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  private void commitFrom(int index) throws SQLException {
    if (index == contexts.size()) {
      afterFlush.run();
      finish();
      return;
    }
    PersistenceUnit.Context context = contexts.get(index);
    context.connection().onCommit(() -> commitFrom(index + 1));
    try {
      context.commit();
    } catch (RuntimeException e) {
      failure = failure == null ? e : failure;
    }
    if (!succeeded) {
      if (failure == null) {
        failure = new UnexpectedRollbackException("an entity manager has rolled back, because it "
            + "was marked for rollback during the commit");
      }
      throw new SQLException("another database of the transaction has failed", "40000", failure);
    }
  }

  /** A database's own error, such as a deferred constraint violation, is left to the framework. */
  private void finish() throws SQLException {
    boolean failedEarlier = work.hasFailed();
    try {
      work.finish();
      succeeded = true;
      return;
    } catch (AbortedException e) {
      if (!failedEarlier && DatabaseErrors.has(Condition.COMMIT_REJECTED, Phase.COMMIT, e)) {
        throw Causes.find(e, SQLException.class);
      }
      failure = new UnexpectedRollbackException(e.getMessage(), e);
    } catch (AssentException e) {
      failure = new TransactionSystemException(e.getMessage(), e);
    }
    throw new SQLException(failure.getMessage(), failure);
  }
}
