package assent.spring;

import assent.internal.api.ConnectionHandle;
import assent.internal.branch.ConnectionSource;
import assent.internal.transaction.Cluster;
import assent.internal.transaction.ResumedJoin;
import assent.internal.transaction.Unit;
import assent.internal.values.Checks;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.springframework.core.InfrastructureProxy;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A DataSource bean that is an Assent resource. This view of it is given to Hibernate, and Spring
 * treats the two as one key for its thread-bound connections.
 */
final class Database extends DelegatingDataSource implements InfrastructureProxy {
  private final Cluster cluster;
  private final ConnectionSource source;
  private final boolean lazy;
  private final boolean routes;
  private final boolean guarded;
  private volatile Boolean autoCommit; // The pool's mode, known after the first borrow.

  Database(Cluster cluster, String resource, DataSource pool, boolean guarded) {
    super(pool);
    this.guarded = guarded;
    this.cluster = cluster;
    this.source = new ConnectionSource(Checks.text("resource", resource, 1, 64), pool,
        () -> DataSources.isPlain(pool), cluster.isInTestMode());
    cluster.noteResource(resource);
    this.lazy = DataSources.isLazy(pool);
    // In 0.4.0 a lazy proxy always led to its primary, and a router behind it was refused.
    this.routes = lazy && (cluster.safeguards().areOn()
        || DataSources.withTargets(pool).anyMatch(AbstractRoutingDataSource.class::isInstance));
  }

  /** Whether it may choose a replica, by the state of the transaction at its first statement. */
  boolean routes() {
    return routes;
  }

  /** Whether the starter sees the calls of the bean's getConnection. */
  boolean isGuarded() {
    return guarded;
  }

  /** The unit as a call that has parked sessions of this database's client, or else null. */
  ResumedJoin asCall(Unit unit) {
    return unit instanceof ResumedJoin call && cluster.owns(call) && !call.state().hasEnded()
        ? call : null;
  }

  /** The call's session. A router must choose the primary for it, because later calls may write. */
  Connection parkedIn(ResumedJoin call) throws SQLException {
    boolean readOnly = TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    TransactionSynchronizationManager.setCurrentTransactionReadOnly(false);
    try {
      return BypassGuard.exempt(() -> ConnectionHandle.openIn(call, cluster, source));
    } finally {
      TransactionSynchronizationManager.setCurrentTransactionReadOnly(readOnly);
    }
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
    // Spring does not reveal whether the proxy has a read-only data source.
    boolean forReading = readOnly && lazy && (routes || cluster.safeguards().apply("Read-only "
        + "transactions use the primary, even if a LazyConnectionDataSourceProxy has a replica"));
    ConnectionHandle handle =
        BypassGuard.exempt(() -> ConnectionHandle.borrow(cluster, source, forReading));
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
