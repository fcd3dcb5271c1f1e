package assent.internal.transaction;

import assent.ClientOptions;
import assent.Timeouts;
import assent.internal.transport.Agents;
import assent.internal.transport.Background;
import assent.internal.transport.Coordinators;
import assent.internal.transport.Liveness;
import assent.internal.transport.Reports;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;

/** What all transactions of one client share. */
public final class Cluster implements AutoCloseable {
  static final String NOT_IN_TEST_MODE = "it needs a cluster, and the client is in test mode: "
      + "use JDBC, or run this test with a cluster";
  private static final Duration EXPIRY_INTERVAL = Duration.ofMillis(250);

  final Timeouts timeouts;
  final boolean localFirst;
  final PromotionGate promotions;
  final Coordinators coordinators;
  final Agents agents;
  final Reports reports;
  final Liveness liveness;
  final HeldJoins heldJoins;
  final Background background = new Background();
  final UsageHistory usage = new UsageHistory();
  /** The kind of each resource's database, once it is known. */
  final Map<String, String> kinds = new ConcurrentHashMap<>();
  final Set<Unit> openUnits = ConcurrentHashMap.newKeySet();
  final Admission admission = new Admission();
  final List<Unit.Listener> scopeListeners = new CopyOnWriteArrayList<>();
  volatile Boundary boundary = Boundary.DIRECT;
  private final Set<DataSource> wrappedPools =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));
  private final boolean testMode;
  private final Thread exitHook;

  public Cluster(ClientOptions options) {
    timeouts = options.timeouts();
    localFirst = options.localFirst();
    testMode = options.testMode();
    promotions = new PromotionGate(options.promotionTimeout());
    coordinators = new Coordinators(options.coordinators(), options.tls(), timeouts.attempt());
    try {
      agents = new Agents(options, coordinators);
    } catch (RuntimeException e) {
      coordinators.close();
      throw e;
    }
    reports = new Reports(coordinators);
    liveness = new Liveness(background, () -> !openUnits.isEmpty());
    heldJoins = new HeldJoins(background, options.heldSessionsMax(), options.holdTimeout());
    background.every(Reports.INTERVAL, () -> reports.sendOlderThan(Reports.INTERVAL));
    background.every(EXPIRY_INTERVAL, this::expireUnits);
    exitHook = new Thread(this::beforeExit, "assent-exit");
    Runtime.getRuntime().addShutdownHook(exitHook);
    if (testMode) {
      coordinators.disable(NOT_IN_TEST_MODE);
      Background.LOG.log(System.Logger.Level.WARNING, "Assent is in test mode: transactions on "
          + "several databases or services are not atomic. Do not use it in production");
    } else if (localFirst) { // Loading gRPC could use up the first promotion's timeout.
      background.later(Duration.ZERO, coordinators::connect);
    }
  }

  public boolean isInTestMode() {
    return testMode;
  }

  public boolean isLocalFirst() {
    return localFirst;
  }

  public void setBoundary(Boundary value) {
    boundary = value;
  }

  public void addScopeListener(Unit.Listener listener) {
    scopeListeners.add(listener);
  }

  public void noteWrapped(DataSource pool) {
    wrappedPools.add(pool);
  }

  /** Whether it is the pool of an AssentDataSource. */
  public boolean wraps(DataSource pool) {
    return wrappedPools.contains(pool);
  }

  private void expireUnits() {
    for (Unit unit : openUnits) {
      if (unit.deadline().isExpired() && openUnits.remove(unit)) {
        background.later(Duration.ZERO, unit::expire);
      }
    }
  }

  private void beforeExit() {
    heldJoins.stop(Duration.ZERO);
    reports.flush();
  }

  /** Before the pools close: gives back the sessions of finished joins, and holds no others. */
  public void stopHolding() {
    heldJoins.stop(HeldJoins.CLOSE_WAIT);
  }

  void checkOpen() {
    admission.checkOpen();
  }

  @Override
  public void close() {
    boolean interrupted = Thread.interrupted();
    try {
      // They can't finish while this thread waits, and others may be waiting for their locks.
      openUnits.stream().filter(Unit::isOfThisThread).forEach(Unit::stopForClose);
      interrupted |= admission.drain(timeouts.commit());
      disconnect();
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void disconnect() {
    background.together(List.copyOf(openUnits), Unit::stopForClose);
    stopHolding();
    try {
      Runtime.getRuntime().removeShutdownHook(exitHook);
    } catch (IllegalStateException exiting) {
      Background.LOG.log(System.Logger.Level.DEBUG, "the client is closed during shutdown");
    }
    reports.flush();
    background.close();
    coordinators.close();
    agents.close();
  }
}
