package assent;

import assent.internal.api.ConnectionHandle;
import assent.internal.api.JdbcPublisher;
import assent.internal.branch.ConnectionSource;
import assent.internal.drivers.Pools;
import assent.internal.transaction.Cluster;
import assent.internal.transaction.Unit;
import assent.internal.values.Checks;
import java.io.PrintWriter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.UUID;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/**
 * Wraps a connection pool. In a transaction, a connection is enlisted at its first use, and all
 * {@link #getConnection()} calls share it. Outside one, connections behave as the pool's do.
 */
public final class AssentDataSource implements DataSource {
  private static final StackWalker STACK = StackWalker.getInstance();
  private static final Pattern POOL_PACKAGES = Pattern.compile(
      "com\\.zaxxer\\.hikari\\.|org\\.apache\\.(commons\\.dbcp|tomcat\\.(dbcp|jdbc))"
      + "|com\\.mchange\\.|io\\.agroal\\.");

  private final Cluster cluster;
  private final DataSource pool;
  private final ConnectionSource source;

  /**
   * Creates a wrapper. Closing the pool remains the application's task.
   *
   * @param resource the database's name in its agent's configuration
   * @param pool plain (not XA) connections to that database
   */
  public AssentDataSource(AssentClient client, String resource, DataSource pool) {
    if (pool instanceof AssentDataSource) {
      throw new InvalidRequestException(resource + ": the pool is already an AssentDataSource: "
          + "wrap it only once");
    }
    this.cluster = Checks.present("client", client).cluster();
    this.pool = Checks.present("pool", pool);
    this.source = new ConnectionSource(Checks.text("resource", resource, 1, 64), pool,
        () -> Pools.isPlain(pool), cluster.isInTestMode());
    cluster.noteWrapped(pool);
    cluster.noteResource(resource);
  }

  /** Has no effect: a transaction borrows only the connections that it asks for. */
  public void setBorrowAhead(boolean allowed) {}

  @Override
  public Connection getConnection() throws SQLException {
    return open(null);
  }

  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    return open(new ConnectionSource.Login(user, password));
  }

  /**
   * Stores a message in this database's outbox, on the connection of the thread's transaction. It
   * is delivered if and only if that transaction commits.
   *
   * @return the id that consumers receive
   */
  public UUID publish(OutboxMessage message) throws SQLException {
    Unit unit = Unit.current();
    if (unit == null) {
      throw new InvalidRequestException(source.resource() + ": this thread has no transaction: "
          + "publish inside AssentClient.run, a join or a JTA transaction");
    }
    try (Connection connection = ConnectionHandle.open(cluster, source, null)) {
      return JdbcPublisher.publish(cluster, unit, connection, message);
    }
  }

  private Connection open(ConnectionSource.Login login) throws SQLException {
    refuseOuterPool();
    return ConnectionHandle.open(cluster, source, login);
  }

  /** An outer pool would lend a connection to other threads while it is still enlisted. */
  private void refuseOuterPool() throws SQLException {
    String caller = STACK.walk(frames -> frames.skip(3).findFirst())
        .map(StackWalker.StackFrame::getClassName).orElse("");
    if (POOL_PACKAGES.matcher(caller).lookingAt()) {
      throw new SQLException(source.resource() + ": " + caller + " pools the connections of an "
          + "AssentDataSource: put the pool inside, as its constructor's last argument");
    }
  }

  ConnectionSource sourceFor(Cluster user) {
    if (user != cluster) {
      throw new InvalidRequestException(source.resource() + ": the data source belongs to another "
          + "AssentClient: create both from one client");
    }
    return source;
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    return type.isInstance(this) ? type.cast(this) : pool.unwrap(type);
  }

  @Override
  public boolean isWrapperFor(Class<?> type) throws SQLException {
    return type.isInstance(this) || pool.isWrapperFor(type);
  }

  @Override
  public PrintWriter getLogWriter() throws SQLException {
    return pool.getLogWriter();
  }

  @Override
  public void setLogWriter(PrintWriter out) throws SQLException {
    pool.setLogWriter(out);
  }

  @Override
  public int getLoginTimeout() throws SQLException {
    return pool.getLoginTimeout();
  }

  @Override
  public void setLoginTimeout(int seconds) throws SQLException {
    pool.setLoginTimeout(seconds);
  }

  @Override
  public java.util.logging.Logger getParentLogger() throws SQLFeatureNotSupportedException {
    return pool.getParentLogger();
  }
}
