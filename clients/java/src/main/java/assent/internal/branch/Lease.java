package assent.internal.branch;

import assent.internal.drivers.DriverConnection;
import assent.internal.transport.Background;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/** A borrowed connection. It returns to its pool when all its handles and its branch have ended. */
public final class Lease {
  /** In place of the count 1: the branch has the only reference, and no other can be obtained. */
  private static final int HELD = -1;

  private final ConnectionSource source;
  private final ConnectionSource.Login login;
  private final Object route; // See Routing.currentPool.
  private final boolean forReading; // A lazy data source may not pass that mode on to a replica.
  private final Connection pooled;
  private final DriverConnection driver;
  private final Session session;
  private final AtomicInteger references = new AtomicInteger(1);
  private final AtomicReference<OwnBranch> branch = new AtomicReference<>();
  private final AtomicBoolean discarded = new AtomicBoolean();
  private volatile AutoCloseable lender;
  private volatile boolean exposed;
  private volatile boolean worked;
  private volatile boolean dirty;

  Lease(ConnectionSource source, ConnectionSource.Login login, Object route, boolean forReading,
      Connection pooled, DriverConnection driver, Session session) {
    this.source = source;
    this.login = login;
    this.route = route;
    this.forReading = forReading;
    this.pooled = pooled;
    this.driver = driver;
    this.session = session;
  }

  public ConnectionSource source() {
    return source;
  }

  public boolean isFrom(ConnectionSource other, ConnectionSource.Login otherLogin) {
    return source == other && Objects.equals(login, otherLogin);
  }

  public Connection connection() {
    return pooled;
  }

  ConnectionSource.Login login() {
    return login;
  }

  Object route() {
    return route;
  }

  DriverConnection driver() {
    return driver;
  }

  Session session() {
    return session;
  }

  /** Whether the database is MariaDB or MySQL. */
  public boolean usesXa() {
    return driver.usesXa();
  }

  /** The branch that uses the connection, or null. */
  public OwnBranch branch() {
    return branch.get();
  }

  public boolean isDiscarded() {
    return discarded.get();
  }

  /** Whether Connection.setReadOnly is in effect, which a driver may treat as a mere hint. */
  public boolean asksForReadOnly() {
    try {
      return forReading || pooled.isReadOnly();
    } catch (SQLException closed) {
      return false;
    }
  }

  /** Whether the application has the driver's connection, whose calls pass no guard. */
  public boolean isExposed() {
    return exposed;
  }

  public void expose() {
    exposed = true;
    session.expose();
  }

  /** A statement of the application is about to reach the session. */
  public void noteWork() {
    worked = true;
  }

  /** A refused statement may have been meant to undo a session setting, or to release a lock. */
  public void noteRefusal() {
    dirty |= worked;
  }

  /** Names a framework's handle, which {@link #hold} may close. */
  public void lendBy(AutoCloseable handle) {
    lender = handle;
  }

  /**
   * Gives the branch exclusive use of the connection. False if the application can still reach it.
   */
  public boolean hold() {
    if (exposed || isDiscarded()) {
      return false;
    }
    if (lender != null) {
      quietly(lender);
    }
    return references.compareAndSet(1, HELD);
  }

  public boolean isHeld() {
    return references.get() == HELD;
  }

  /** False if the connection is held, or already back in its pool. */
  public boolean retain() {
    return references.getAndUpdate(count -> count > 0 ? count + 1 : count) > 0;
  }

  public void release() throws SQLException {
    if (references.updateAndGet(count -> count == HELD ? 0 : count - 1) == 0) {
      if (dirty) {
        discard();
      }
      pooled.close();
    }
  }

  /** Like {@link #release}, where an error must not hide an outcome. */
  public void releaseQuietly() {
    try {
      release();
    } catch (SQLException | RuntimeException e) {
      Background.LOG.log(System.Logger.Level.INFO,
          source.resource() + ": a connection could not be returned to its pool", e);
    }
  }

  boolean attach(OwnBranch owner) {
    if (!branch.compareAndSet(null, owner)) {
      return false;
    }
    if (!retain()) {
      branch.set(null);
      return false;
    }
    return true;
  }

  void detach() {
    branch.set(null);
    releaseQuietly();
  }

  /** Closes the socket first: a pool's reset would destroy the work of a prepared branch. */
  void discard() {
    if (!discarded.compareAndSet(false, true)) {
      return;
    }
    source.noteDiscarded();
    quietly(driver::abort);
    quietly(() -> { // A pool evicts a connection only after it has seen an error.
      try (Statement probe = pooled.createStatement()) {
        probe.execute("SELECT 1");
      }
    });
    quietly(pooled::close);
  }

  private void quietly(AutoCloseable step) {
    try {
      step.close();
    } catch (Exception e) {
      Background.LOG.log(System.Logger.Level.DEBUG,
          source.resource() + ": while closing a connection", e);
    }
  }
}
