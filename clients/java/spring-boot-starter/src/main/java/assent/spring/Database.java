package assent.spring;

import assent.internal.api.ConnectionHandle;
import assent.internal.branch.ConnectionSource;
import assent.internal.transaction.Cluster;
import assent.internal.values.Checks;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * A DataSource bean that is an Assent resource. This view of it is given to Hibernate, and Spring
 * treats the two as one key for its thread-bound connections.
 */
final class Database extends DelegatingDataSource implements InfrastructureProxy {
  private final Cluster cluster;
  private final ConnectionSource source;
  private final boolean lazy;
  private volatile Boolean autoCommit; // Of the pool's connections, once one has been borrowed.

  Database(Cluster cluster, String resource, DataSource pool) {
    super(pool);
    this.cluster = cluster;
    this.source = new ConnectionSource(Checks.text("resource", resource, 1, 64), pool,
        cluster.isInTestMode());
    this.lazy = DataSources.isLazy(pool);
  }

  /** Whether it may choose a replica, by the state of the transaction at its first statement. */
  boolean isLazy() {
    return lazy;
  }

  String resource() {
    return source.resource();
  }

  @Override
  public DataSource getWrappedObject() {
    return obtainTargetDataSource();
  }

  /** It is outside any transaction, unless the transaction manager attaches it to one. */
  @Override
  public Connection getConnection() {
    return new MemberConnection(this).proxy();
  }

  ConnectionHandle borrow(boolean readOnly) throws SQLException {
    ConnectionHandle handle =
        BypassGuard.exempt(() -> ConnectionHandle.borrow(cluster, source, lazy && readOnly));
    if (autoCommit == null) {
      try {
        autoCommit = handle.connection().getAutoCommit();
      } catch (SQLException e) {
        handle.connection().close();
        throw e;
      }
    }
    return handle;
  }

  boolean defaultAutoCommit() throws SQLException {
    if (autoCommit == null) {
      borrow(false).connection().close();
    }
    return autoCommit;
  }
}
