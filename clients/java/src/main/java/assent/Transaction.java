package assent;

import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * The interface of a transaction for its body. It has no commit method: the code that began it ends
 * it. After a failure of any call except {@link #tryExecute} it can only roll back, even if the
 * exception is caught. Several threads may use it at once.
 */
public interface Transaction {
  /** The HTTP header and gRPC metadata key that carries {@link #context}. */
  String HEADER = "assent-transaction";

  /** The transaction's id. */
  String gtrid();

  /** The text with which a called service joins. It may contain a secret token: do not log it. */
  String context();

  /** Begins a call to a service. Unlike {@link #context}, its receipt is checked. */
  default ServiceCall call(String method, String url) {
    return call(method, url, "", new byte[0]);
  }

  /**
   * Like {@link #call(String, String)}, for a request with the header Idempotency-Key. Its success
   * acknowledges earlier failures with the same arguments.
   */
  default ServiceCall call(String method, String url, String key, byte[] body) {
    throw new UnsupportedOperationException(getClass().getName() + " does not collect receipts");
  }

  /** The W3C parent for the spans of the work. Empty in a join, or if it is not traced. */
  default String traceparent() {
    return "";
  }

  /** Runs a statement through the resource's agent. */
  Rows execute(String resource, Sql statement);

  /** Like {@link #execute(String, Sql)}. */
  default Rows execute(String resource, String sql, Object... parameters) {
    return execute(resource, Sql.of(sql, parameters));
  }

  /**
   * Like {@link #execute(String, Sql)}, but a failure undoes only this statement.
   *
   * @throws StatementException if the statement failed
   */
  Rows tryExecute(String resource, String sql, Object... parameters);

  /** Runs the statements in order, in one round trip for every 100. */
  List<Rows> executeBatch(String resource, List<Sql> statements);

  /** Like {@link #executeBatch}, and then prepares the branch, which saves a round trip. */
  List<Rows> executeLast(String resource, List<Sql> statements);

  /** Passes a result of any size to the consumer. The returned value has the rest of the result. */
  Rows stream(String resource, Sql statement, Consumer<Row> consumer);

  /**
   * Stores a message in the resource's outbox, through its agent. With JDBC, use {@code
   * AssentDataSource.publish} or the starter's {@code AssentOutbox} instead.
   *
   * @return the id that consumers receive
   */
  default UUID publish(String resource, OutboxMessage message) {
    throw new UnsupportedOperationException(getClass().getName() + " does not publish messages");
  }

  /** Opens an agent's branch with options. Call it before the first statement on the resource. */
  void open(String resource, BranchOptions options);

  /**
   * Acquires a named lock, which is held until every database has ended the transaction.
   *
   * @return the fencing token
   * @throws LockNotAvailableException if the wait timed out
   */
  long lock(LockRequest request);

  /** Makes the commit fail. Work is still accepted. */
  void setRollbackOnly();
}
