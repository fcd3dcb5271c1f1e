package assent.internal.branch;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.stream.Stream;
import javax.sql.DataSource;

/**
 * Determines where a data source routes the calling thread. One that routes by tenant may change
 * its target inside a transaction, whose shared connection would then reach the wrong tenant.
 */
final class Routing {
  private static final String SPRING_ROUTER =
      "org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource";

  private final DataSource source;
  private final boolean knownRouter;

  Routing(DataSource source) {
    this.source = source;
    knownRouter = Stream.<Class<?>>iterate(source.getClass(), type -> type != null,
        Class::getSuperclass).anyMatch(type -> type.getName().equals(SPRING_ROUTER));
  }

  /** A pool is closeable, and a router passes unwrap to its target. Null if there is no answer. */
  Object currentPool() {
    if (source instanceof AutoCloseable) {
      return null;
    }
    try {
      return source.isWrapperFor(AutoCloseable.class) ? source.unwrap(AutoCloseable.class) : null;
    } catch (SQLException | RuntimeException unsupported) {
      return null;
    }
  }

  /** Whether a new connection would come from the same pool as the lease's. */
  boolean stillLeadsTo(Lease lease) throws SQLException {
    Object pool = currentPool();
    if (pool != lease.route()) {
      return false;
    }
    if (pool != null || !knownRouter) {
      return true;
    }
    try (Connection probe = lease.source().open(lease.login())) {
      return Arrays.equals(address(probe), address(lease.connection()));
    }
  }

  private static String[] address(Connection connection) throws SQLException {
    DatabaseMetaData database = connection.getMetaData();
    return new String[] {database.getURL(), database.getUserName()};
  }
}
