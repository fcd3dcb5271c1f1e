package assent.internal.branch;

import assent.AbortedException;
import assent.BranchCause;
import assent.InvalidRequestException;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.drivers.DriverConnection;
import assent.internal.drivers.Pools;
import assent.internal.generated.ErrorTable.Phase;
import assent.internal.transport.Deadlines;
import io.grpc.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/** The application's connection pool for one resource. */
public final class ConnectionSource {
  private static final int CLOSED_SKIPPED_MAX = 3;
  /** In an unknown pool, a request that takes this long counts as waiting for a connection. */
  private static final Duration SLOW_BORROW = Duration.ofMillis(50);
  private static final Pattern DRIVER_POOL_URL =
      Pattern.compile("(?i)^jdbc:mariadb:.*[?&]pool(=true|=1|=)?(&|$)");

  /** The arguments of DataSource.getConnection. */
  public record Login(String user, String password) {
    @Override
    public String toString() {
      return user;
    }
  }

  private final String resource;
  private final DataSource pool;
  private final BooleanSupplier plain;
  private final Routing routing;
  private final boolean acceptsAnyDriver;
  private final Map<Connection, Session> sessions =
      Collections.synchronizedMap(new WeakHashMap<>());
  private final BooleanSupplier exhaustion; // Null for an unknown pool.
  private final Map<Thread, Deadline> borrowers = new ConcurrentHashMap<>(); // Slow after these.
  private final AtomicInteger generation = new AtomicInteger();
  private volatile DriverConnection.Api api;

  /** {@code plain}: see {@link #isPlain}. */
  public ConnectionSource(String resource, DataSource pool, BooleanSupplier plain,
      boolean acceptsAnyDriver) {
    this.resource = resource;
    this.pool = pool;
    this.plain = plain;
    this.routing = new Routing(pool);
    this.acceptsAnyDriver = acceptsAnyDriver;
    this.exhaustion = Pools.exhaustion(pool);
  }

  public String resource() {
    return resource;
  }

  /** Whether its connections are known to be alike as long as {@link #checkRoute} passes. */
  public boolean isPlain() {
    return plain.getAsBoolean();
  }

  /** The login is null for the pool's default. */
  public Lease borrow(Login login) throws SQLException {
    return borrow(login, routing.currentPool(), false);
  }

  /**
   * For a framework, which keeps the connection whatever the route. {@code forReading} sets the
   * read-only mode before any other call, because a lazy data source chooses a replica by it.
   */
  public Lease lend(boolean forReading) throws SQLException {
    return borrow(null, null, forReading);
  }

  private Lease borrow(Login login, Object route, boolean forReading) throws SQLException {
    if (exhaustion == null) {
      borrowers.put(Thread.currentThread(), Deadlines.after(SLOW_BORROW));
    }
    try {
      Lease lease = connect(login, route, forReading);
      // A pool may take a while to notice a connection that a branch has had to close.
      for (int i = 0; i < CLOSED_SKIPPED_MAX && lease.driver().isClosed(); i++) {
        lease.discard();
        lease = connect(login, route, forReading);
      }
      return lease;
    } finally {
      borrowers.remove(Thread.currentThread());
    }
  }

  /** Before a transaction's connection is handed out again. */
  public void checkRoute(Lease lease) {
    try {
      if (!routing.stillLeadsTo(lease)) {
        throw new InvalidRequestException(resource + ": its data source now routes to another "
            + "target than the transaction's connection: use one transaction for each target, or "
            + "without the starter, wrap each in an AssentDataSource and route among those");
      }
    } catch (SQLException e) {
      throw unavailable(e);
    }
  }

  Connection open(Login login) throws SQLException {
    return login == null ? pool.getConnection()
        : pool.getConnection(login.user(), login.password());
  }

  /** Whether a request waits for a connection to be returned. */
  public boolean isExhausted() {
    return exhaustion != null ? exhaustion.getAsBoolean()
        : borrowers.values().stream().anyMatch(Deadline::isExpired);
  }

  private Lease connect(Login login, Object route, boolean forReading) throws SQLException {
    Connection pooled = open(login);
    try {
      if (forReading) {
        pooled.setReadOnly(true);
      }
      if (acceptsAnyDriver) {
        pooled.getMetaData(); // A lazy data source connects now, as it does for a known driver.
      }
      DriverConnection.Api known = api;
      if (known == null || !pooled.isWrapperFor(known.type())) {
        refuseDriverPool(pooled);
        known = DriverConnection.detect(resource, pooled, acceptsAnyDriver);
        api = known;
      }
      DriverConnection driver = new DriverConnection(known, pooled);
      return new Lease(this, login, route, forReading, pooled, driver,
          sessions.computeIfAbsent(driver.connection(), key -> new Session()));
    } catch (SQLException | RuntimeException e) {
      pooled.close();
      throw e;
    }
  }

  /** Versions of that pool reset an aborted connection, which loses a prepared branch's work. */
  private void refuseDriverPool(Connection pooled) throws SQLException {
    if (pool.getClass().getName().startsWith("org.mariadb.jdbc.MariaDbPoolDataSource")
        || DRIVER_POOL_URL.matcher(Objects.toString(pooled.getMetaData().getURL())).find()) {
      throw new InvalidRequestException(resource + ": the pool of MariaDB Connector/J "
          + "(MariaDbPoolDataSource, pool=true) is not supported: use another, such as HikariCP");
    }
  }

  /**
   * Changes when a connection is discarded: its server may be demoted, so all connections check
   * again.
   */
  int generation() {
    return generation.get();
  }

  void noteDiscarded() {
    generation.incrementAndGet();
  }

  /** The error for a connection that could not be borrowed in a transaction. */
  public AbortedException unavailable(SQLException error) {
    BranchCause cause = DatabaseErrors.classify(Phase.CONNECT, error);
    boolean passing = cause == BranchCause.CONNECTION_LOST
        || cause == BranchCause.STATEMENT_FAILED && error instanceof SQLTransientException;
    return DatabaseErrors.failure(resource, "no connection",
        passing ? BranchCause.UNAVAILABLE : cause, error);
  }
}
