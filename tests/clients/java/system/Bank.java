import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AssentClient;
import assent.AssentDataSource;
import assent.ClientOptions;
import assent.Timeouts;
import assent.jakarta.AssentTransactionManager;
import com.zaxxer.hikari.HikariDataSource;
import jakarta.transaction.Synchronization;
import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.function.Executable;

/**
 * The base of the tests on real servers, which test_java_system.py names in the environment. Each
 * test has a new client, and reaches every server through a relay.
 */
abstract class Bank {
  static final String PG = "bank_pg";
  static final String MY = "bank_my";
  static final Duration HANG = Duration.ofSeconds(60);
  static final Timeouts PATIENT = new Timeouts(HANG, HANG, HANG, HANG, HANG);
  private static final Map<String, URI> URLS = Map.of(
      PG, URI.create(System.getenv("POSTGRESQL_URL")), MY,
          URI.create(System.getenv("MARIADB_URL")));

  final Map<String, Relay> relays = new HashMap<>();
  final List<Integer> completions = new CopyOnWriteArrayList<>();
  Relay coordinator;
  Relay agent;
  AssentClient client;
  AssentTransactionManager manager;
  AssentDataSource pg;
  AssentDataSource my;
  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private final List<HikariDataSource> pools = new ArrayList<>();

  @BeforeEach
  void start() throws Exception {
    for (String resource : URLS.keySet()) {
      observe(resource, "CREATE TABLE IF NOT EXISTS kept (id varchar(20) PRIMARY KEY, n int)");
      observe(resource, "DELETE FROM kept");
      URI url = URLS.get(resource);
      relays.put(resource, closing(new Relay(url.getHost() + ":" + url.getPort())));
    }
    coordinator = closing(new Relay(System.getenv("COORDINATOR")));
    agent = closing(new Relay(System.getenv("AGENT")));
    connect(PATIENT);
  }

  ClientOptions options() {
    return new ClientOptions().coordinators(coordinator.address()).agents(agent.address())
        .timeouts(PATIENT);
  }

  void connect(Timeouts timeouts) {
    connect(options().timeouts(timeouts));
  }

  void connect(ClientOptions options) {
    client = closing(new AssentClient(options));
    manager = new AssentTransactionManager(client);
    pg = new AssentDataSource(client, PG, pool(PG));
    my = new AssentDataSource(client, MY, pool(MY));
  }

  @AfterEach
  void stop() throws Exception {
    try {
      assertNull(manager.suspend(), "the test has left a transaction on its thread");
      for (HikariDataSource pool : pools) {
        if (pool.getHikariPoolMXBean() != null) {
          waitUntil("all connections are returned", () -> active(pool) == 0);
        }
      }
    } finally {
      while (!opened.isEmpty()) {
        opened.pop().close();
      }
    }
  }

  static int active(HikariDataSource pool) {
    return pool.getHikariPoolMXBean().getActiveConnections();
  }

  <T extends AutoCloseable> T closing(T resource) {
    opened.push(resource);
    return resource;
  }

  /** It starts at its first use, so its settings can still be changed. */
  HikariDataSource pool(String resource) {
    URI url = URLS.get(resource);
    HikariDataSource pool = closing(new HikariDataSource());
    pool.setJdbcUrl(jdbcUrl(url, relays.get(resource).address()));
    pool.setUsername(url.getUserInfo());
    pool.setMinimumIdle(1);
    pool.setMaximumPoolSize(3);
    pools.add(pool);
    return pool;
  }

  /** Without TLS, so that the relays can read the statements. */
  private static String jdbcUrl(URI url, String address) {
    return "jdbc:" + url.getScheme() + "://" + address + url.getPath() + "?sslMode=DISABLED";
  }

  static String insert(String row) {
    return "INSERT INTO kept (id) VALUES ('" + row + "')";
  }

  /** Returns the first column. */
  static List<String> run(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      List<String> column = new ArrayList<>();
      for (ResultSet rows = statement.execute(sql) ? statement.getResultSet() : null;
          rows != null && rows.next();) {
        column.add(rows.getString(1));
      }
      return column;
    }
  }

  static List<String> run(DataSource source, String sql) throws SQLException {
    try (Connection connection = source.getConnection()) {
      return run(connection, sql);
    }
  }

  /** A plain connection, without a relay. */
  static Connection direct(String resource) throws SQLException {
    URI url = URLS.get(resource);
    return DriverManager.getConnection(jdbcUrl(url, url.getHost() + ":" + url.getPort()),
        url.getUserInfo(), "");
  }

  static List<String> observe(String resource, String sql) throws SQLException {
    try (Connection connection = direct(resource)) {
      return run(connection, sql);
    }
  }

  AssentDataSource source(String resource) {
    return resource.equals(PG) ? pg : my;
  }

  /** Begins a transaction whose final status goes to {@link #completions}. */
  void begin() throws Exception {
    manager.begin();
    manager.getTransaction().registerSynchronization(new Synchronization() {
      @Override
      public void beforeCompletion() {}

      @Override
      public void afterCompletion(int status) {
        completions.add(status);
      }
    });
  }

  void write(String row) throws SQLException {
    run(pg, insert(row));
    run(my, insert(row));
  }

  /** Commits until the sessions vote for themselves. */
  void warmUp(DataSource... sources) throws Exception {
    for (int i = 0; i < 3; i++) {
      manager.begin();
      for (DataSource source : sources) {
        run(source, insert("warm"));
        run(source, "DELETE FROM kept");
      }
      manager.commit();
    }
  }

  /** The locking reads wait for every open or prepared writer, so leaked locks fail too. */
  static String kept(String resource) throws SQLException {
    try (Connection connection = direct(resource)) {
      connection.setAutoCommit(false);
      if (resource.equals(PG)) {
        run(connection, "SET lock_timeout = 60000; LOCK TABLE kept IN SHARE MODE");
      }
      return String.join("", run(connection, "SELECT id FROM kept ORDER BY id FOR UPDATE"));
    }
  }

  static void assertKept(String inPostgresql, String inMariadb) throws SQLException {
    assertEquals(List.of(inPostgresql, inMariadb), List.of(kept(PG), kept(MY)));
  }

  /** Periodic checks and reports add to some transactions, so one must give this result. */
  static <T> void assertReaches(T expected, Callable<T> transaction) throws Exception {
    Set<T> seen = new HashSet<>();
    for (int i = 0; i < 500 && !seen.contains(expected); i++) {
      seen.add(transaction.call());
    }
    assertTrue(seen.contains(expected), seen::toString);
  }

  static <T extends Throwable> T assertFails(Class<T> type, String text, Executable call) {
    T error = assertThrows(type, call);
    assertTrue(error.getMessage().contains(text), error::toString);
    return error;
  }

  static void waitUntil(String what, Callable<Boolean> condition) throws Exception {
    long giveUp = System.nanoTime() + HANG.toNanos();
    while (!condition.call()) {
      assertTrue(System.nanoTime() - giveUp < 0, "never true: " + what);
      Thread.sleep(10);
    }
  }

  static void assentctl(String... arguments) throws Exception {
    ProcessBuilder command = new ProcessBuilder(System.getenv("ASSENT_BIN") + "/assentctl",
        "--endpoint", System.getenv("COORDINATOR")).redirectErrorStream(true);
    command.command().addAll(List.of(arguments));
    command.environment().clear();
    Process process = command.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, process.waitFor(), output);
  }

  static <T> Future<T> inThread(Callable<T> task) {
    FutureTask<T> future = new FutureTask<>(task);
    new Thread(future).start();
    return future;
  }
}
