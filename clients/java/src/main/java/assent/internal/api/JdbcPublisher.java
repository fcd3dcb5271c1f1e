package assent.internal.api;

import assent.InvalidRequestException;
import assent.OutboxMessage;
import assent.PublishedMessage;
import assent.Sql;
import assent.internal.branch.Lease;
import assent.internal.branch.OwnBranch;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.transaction.Cluster;
import assent.internal.transaction.Unit;
import assent.internal.values.PublishCall;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.util.List;
import java.util.UUID;

/** Publishes a message on the application's own connection. */
public final class JdbcPublisher {
  private JdbcPublisher() {}

  /** The connection is a {@link ConnectionHandle} that belongs to the unit. */
  public static UUID publish(Cluster cluster, Unit unit, Connection connection,
      OutboxMessage message) throws SQLException {
    ConnectionHandle handle = (ConnectionHandle) Proxy.getInvocationHandler(connection);
    OwnBranch branch = handle.branch();
    Lease lease = branch.lease();
    if (lease.asksForReadOnly()) {
      throw new InvalidRequestException(branch.resource() + ": the connection is read-only, and "
          + "publishing writes to the outbox: use a read-write transaction and pool");
    }
    PublishedMessage encoded =
        cluster.messageEncoder().encode(branch.resource(), message, unit.state().givenTrace());
    Sql call = PublishCall.of(encoded, !lease.usesXa());
    if (cluster.isInTestMode()) { // The branch begins, and the checks of a statement apply.
      handle.work(null, List.of(call.text()), false, unused -> {
        unit.state().messages().add(encoded);
        return null;
      });
    } else {
      execute(connection, call, branch.resource());
    }
    return encoded.id();
  }

  private static void execute(Connection connection, Sql call, String resource)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(call.text())) {
      int index = 1;
      for (Object value : call.parameters()) {
        if (value instanceof byte[] bytes) {
          statement.setBytes(index++, bytes);
        } else if (value instanceof String text) {
          statement.setString(index++, text);
        } else {
          statement.setNull(index++, Types.NULL);
        }
      }
      statement.execute();
    } catch (SQLException e) {
      String remedy = PublishCall.remedy(resource, DatabaseErrors.code(e));
      throw remedy.isEmpty() ? e
          : new SQLException(e.getMessage() + remedy, e.getSQLState(), e.getErrorCode(), e);
    }
  }
}
