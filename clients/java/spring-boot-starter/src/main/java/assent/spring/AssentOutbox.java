package assent.spring;

import assent.InvalidRequestException;
import assent.OutboxMessage;
import assent.internal.api.JdbcPublisher;
import assent.internal.transaction.Cluster;
import assent.internal.transaction.ResumedJoin;
import assent.internal.transaction.SnapshotUnit;
import assent.internal.transaction.Unit;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Publishes messages that are delivered if and only if the thread's transaction commits. The bean
 * uses the outbox of the only or primary DataSource bean, and {@link #in} selects another.
 */
public final class AssentOutbox {
  private final Cluster cluster;
  private final Databases databases;
  private final Database database; // Null if the application has to name one.

  AssentOutbox(Cluster cluster, Databases databases, Database database) {
    this.cluster = cluster;
    this.databases = databases;
    this.database = database;
  }

  /** The outbox of this resource's database. */
  public AssentOutbox in(String resource) {
    return new AssentOutbox(cluster, databases, databases.all().stream()
        .filter(one -> one.resource().equals(resource)).findFirst()
        .orElseThrow(() -> new InvalidRequestException("no DataSource bean has the resource '"
            + resource + "': use one of " + resources())));
  }

  /** Publishes {@link OutboxMessage#of} these arguments, which has no key and is unordered. */
  public UUID publish(String destination, Object payload) {
    return publish(OutboxMessage.of(destination, payload));
  }

  /**
   * Stores the message on the transaction's connection.
   *
   * @return the id that consumers receive
   * @throws IllegalTransactionStateException outside a transaction, or in a read-only one
   * @throws DataAccessException if the database refuses the message
   */
  public UUID publish(OutboxMessage message) {
    if (database == null) {
      throw new InvalidRequestException("the application has the resources " + resources()
          + ", and none is primary: select the outbox with in(resource)");
    }
    Unit unit = Unit.current();
    if (unit instanceof SnapshotUnit
        || TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      throw new IllegalTransactionStateException("the transaction is read-only, and publishing "
          + "writes to the outbox: publish in a transaction without readOnly");
    }
    try {
      return publishIn(unit, message);
    } catch (SQLException e) {
      throw translate(e);
    }
  }

  private UUID publishIn(Unit unit, OutboxMessage message) throws SQLException {
    MemberConnection member = SpringTransaction.connectionIn(unit, database);
    if (member != null) {
      return JdbcPublisher.publish(cluster, unit, member.forStatement(), message);
    }
    ResumedJoin call = database.asCall(unit);
    if (call == null) {
      throw new IllegalTransactionStateException("this thread has no open transaction of the "
          + "starter: publish in a @Transactional method. After a commit, as in a "
          + "@TransactionalEventListener, use the phase BEFORE_COMMIT or the propagation "
          + "REQUIRES_NEW");
    }
    try (Connection parked = database.parkedIn(call)) {
      return JdbcPublisher.publish(cluster, unit, parked, message);
    }
  }

  private static DataAccessException translate(SQLException error) {
    DataAccessException known =
        new SQLExceptionSubclassTranslator().translate("publish", null, error);
    if (known instanceof BadSqlGrammarException) { // That exception omits the database's message.
      return new BadSqlGrammarException(error.getMessage(), "assent_publish_message", error);
    }
    return known != null ? known : new UncategorizedSQLException("publish", null, error);
  }

  private List<String> resources() {
    return databases.all().stream().map(Database::resource).distinct().toList();
  }
}
