package assent.internal.transaction;

import assent.ClientOptions;
import assent.LockRequest;
import assent.NamedLock;
import assent.internal.transport.Background;
import assent.internal.transport.Reports;
import assent.internal.values.MessageEncoder;
import assent.internal.values.Safeguards;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import javax.sql.DataSource;

/** Owns one client's connections and open units. It expires the units, and shuts all down. */
public final class Cluster implements AutoCloseable {
  private static final Duration EXPIRY_INTERVAL = Duration.ofMillis(250);

  final Shared shared;
  final HeldJoins heldJoins;
  final Set<Unit> openUnits = ConcurrentHashMap.newKeySet();
  final List<Unit.Listener> scopeListeners = new CopyOnWriteArrayList<>();
  volatile Boundary boundary = Boundary.DIRECT;
  /** Ends the parkings. */
  volatile Runnable parkingsStop = () -> { };
  private final Thread exitHook;

  public Cluster(ClientOptions options) {
    shared = new Shared(options, () -> !openUnits.isEmpty());
    heldJoins = new HeldJoins(shared, options.heldSessionsMax(), options.holdTimeout());
    shared.background.every(Reports.INTERVAL, shared.reports::sendDue);
    shared.background.every(EXPIRY_INTERVAL, this::expireUnits);
    exitHook = new Thread(this::beforeExit, "assent-exit");
    Runtime.getRuntime().addShutdownHook(exitHook);
    if (shared.testMode) {
      shared.coordinators.disable(Shared.NOT_IN_TEST_MODE);
      Background.LOG.log(System.Logger.Level.WARNING, "Assent is in test mode: transactions on "
          + "several databases or services are not atomic. Do not use it in production");
    } else if (shared.localFirst) { // Loading gRPC could use up the first promotion's timeout.
      shared.background.later(Duration.ZERO, shared.coordinators::connect);
    }
  }

  public boolean isInTestMode() {
    return shared.testMode;
  }

  public boolean isLocalFirst() {
    return shared.localFirst;
  }

  public Safeguards safeguards() {
    return shared.safeguards;
  }

  public MessageEncoder messageEncoder() {
    return shared.messageEncoder;
  }

  public void setBoundary(Boundary value) {
    boundary = value;
  }

  /** Replaces {@link ClientOptions#tenant}. */
  public void setTenant(Supplier<String> resolver) {
    shared.tenant = resolver;
  }

  /** The calling thread's; null if it has none, or the application does not name its tenants. */
  public String tenant() {
    return shared.tenant == null ? null : shared.tenant.get();
  }

  public void addScopeListener(Unit.Listener listener) {
    scopeListeners.add(listener);
  }

  public void noteWrapped(DataSource pool) {
    shared.wrappedPools.add(pool);
  }

  /** Joins name these resources, by which the leader distinguishes services. */
  public void noteResource(String resource) {
    shared.resources.add(resource);
  }

  public boolean owns(Unit unit) {
    return unit.shared == shared;
  }

  public NamedLock lock(LockRequest request) {
    shared.admission.checkOpen();
    return LeasedLock.acquire(shared, request);
  }

  private void expireUnits() {
    for (Unit unit : openUnits) {
      if (unit.state.deadline.isExpired() && openUnits.remove(unit)) {
        shared.background.later(Duration.ZERO, unit::expire);
      }
    }
  }

  private void beforeExit() {
    heldJoins.stop(Duration.ZERO);
    shared.reports.flush();
  }

  /** Before the pools close: prepares or rolls back the parked sessions, and parks no others. */
  public void stopParking() {
    parkingsStop.run();
  }

  /** Before the pools close: releases the sessions of finished joins, and holds no others. */
  public void stopHolding() {
    heldJoins.stop(HeldJoins.CLOSE_WAIT);
  }

  @Override
  public void close() {
    boolean interrupted = Thread.interrupted();
    try {
      // They can't finish while this thread waits, and others may be waiting for their locks.
      openUnits.stream().filter(Unit::isOfThisThread).forEach(Unit::stopForClose);
      interrupted |= shared.admission.drain(shared.timeouts.commit());
      disconnect();
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void disconnect() {
    stopParking();
    shared.background.together(List.copyOf(openUnits), Unit::stopForClose);
    stopHolding();
    try {
      Runtime.getRuntime().removeShutdownHook(exitHook);
    } catch (IllegalStateException exiting) {
      Background.LOG.log(System.Logger.Level.DEBUG, "the client is closed during shutdown");
    }
    shared.close();
  }
}
