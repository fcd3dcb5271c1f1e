import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import assent.AssentClient;
import assent.AssentDataSource;
import assent.javax.AssentTransactionManager;
import bitronix.tm.Configuration;
import bitronix.tm.TransactionManagerServices;
import bitronix.tm.resource.jdbc.PoolingDataSource;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import javax.transaction.TransactionManager;

/**
 * The transfers of tests/bench through JTA, under Bitronix or Assent. Its arguments are
 * JOURNAL_FOLDER PORT MODE COORDINATORS RESOURCE=AGENT=KIND://USER@HOST:PORT/DATABASE...
 *
 * <p>POST /open?workers=N opens a connection to each database for each worker.
 *
 * <p>POST /work?warmup_ms=W&amp;length_ms=L makes transfers and closes the connections. It returns
 * a line for each worker: the number of commits, their sum in MariaDB, and the microseconds of each
 * transfer that ended within the L after the W.
 */
public final class TransferRunner {
  private static final long IDS_PER_WORKER = 1L << 32; // As kIdsPerWorker in tests/bench/crew.h.

  private record Database(String resource, String agent, URI url) {
    boolean isMariadb() {
      return url.getScheme().equals("mariadb");
    }

    /** Both drivers prepare statements in the server from their first use, and cache them. */
    String jdbcUrl() {
      return "jdbc:" + url.getScheme() + "://" + url.getHost() + ":" + url.getPort() + url.getPath()
          + (isMariadb() ? "?useServerPrepStmts=true&sslMode=disable" : "?prepareThreshold=1");
    }
  }

  private record Ledger(boolean mariadb, DataSource source, Runnable close) {
    void add(long id, long account, long change) throws SQLException {
      try (Connection connection = source.getConnection()) {
        try (PreparedStatement update = connection.prepareStatement(
            "UPDATE accounts SET balance = balance + ? WHERE id = ?")) {
          update.setLong(1, change);
          update.setLong(2, account);
          update.executeUpdate();
        }
        try (PreparedStatement insert = connection.prepareStatement(
            "INSERT INTO transfers(id, account, amount) VALUES (?, ?, ?)")) {
          insert.setLong(1, id);
          insert.setLong(2, account);
          insert.setLong(3, change);
          insert.executeUpdate();
        }
      }
    }
  }

  private final List<Database> databases;
  private final AssentClient client; // Null under Bitronix.
  private final TransactionManager manager;
  private final List<Ledger> ledgers = new ArrayList<>();
  private int workers;

  private TransferRunner(String journal, String mode, String coordinators, List<Database> all) {
    databases = mode.endsWith("-one") ? all.subList(0, 1) : all;
    client = mode.startsWith("bitronix") ? null : new AssentClient(coordinators,
        all.stream().map(one -> one.resource() + "=" + one.agent())
            .collect(Collectors.joining(",")));
    manager = client == null ? bitronix(journal, mode.endsWith("-overlapped"))
        : new AssentTransactionManager(client);
  }

  private static TransactionManager bitronix(String journal, boolean overlapped) {
    Configuration configuration = TransactionManagerServices.getConfiguration();
    configuration.setServerId("assent-bench");
    configuration.setDisableJmx(true);
    configuration.setJournal("disk");
    configuration.setForcedWriteEnabled(true);
    configuration.setForceBatchingEnabled(true); // One fsync serves all that wait for one.
    configuration.setLogPart1Filename(journal + "/journal-1");
    configuration.setLogPart2Filename(journal + "/journal-2");
    configuration.setFilterLogStatus(true); // Only what recovery needs.
    configuration.setMaxLogSizeInMb(64); // A full journal blocks all transactions.
    configuration.setAsynchronous2Pc(overlapped); // Databases prepare, and commit, concurrently.
    return TransactionManagerServices.getTransactionManager();
  }

  private Ledger bitronixLedger(Database database) {
    PoolingDataSource pool = new PoolingDataSource();
    pool.setUniqueName(database.resource());
    pool.setClassName(database.isMariadb() ? "org.mariadb.jdbc.MariaDbDataSource"
        : "org.postgresql.xa.PGXADataSource");
    pool.getDriverProperties().setProperty("url", database.jdbcUrl());
    pool.getDriverProperties().setProperty("user", database.url().getUserInfo());
    pool.setMinPoolSize(workers);
    pool.setMaxPoolSize(workers);
    pool.setPreparedStatementCacheSize(2);
    pool.init();
    return new Ledger(database.isMariadb(), pool, pool::close);
  }

  private Ledger assentLedger(Database database) throws SQLException {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(database.jdbcUrl());
    pool.setUsername(database.url().getUserInfo());
    pool.setMaximumPoolSize(workers);
    List<Connection> all = new ArrayList<>(); // HikariCP would open them in the background.
    while (all.size() < workers) {
      all.add(pool.getConnection());
    }
    for (Connection connection : all) {
      connection.close();
    }
    return new Ledger(database.isMariadb(), new AssentDataSource(client, database.resource(), pool),
        pool::close);
  }

  private String open(int count) throws SQLException {
    workers = count;
    for (Database database : databases) {
      ledgers.add(client == null ? bitronixLedger(database) : assentLedger(database));
    }
    return "";
  }

  private String work(long warmupMs, long lengthMs) throws Exception {
    long measureFrom = System.nanoTime() + MILLISECONDS.toNanos(warmupMs);
    long end = measureFrom + MILLISECONDS.toNanos(lengthMs);
    ExecutorService threads = Executors.newFixedThreadPool(workers);
    try {
      List<Future<String>> done = new ArrayList<>();
      for (long worker = 0; worker < workers; ++worker) {
        long account = worker;
        done.add(threads.submit(() -> transferUntil(account, measureFrom, end)));
      }
      StringBuilder lines = new StringBuilder();
      for (Future<String> one : done) {
        lines.append(one.get()).append('\n');
      }
      return lines.toString();
    } finally {
      threads.shutdown();
      ledgers.forEach(ledger -> ledger.close().run());
      ledgers.clear();
    }
  }

  private String transferUntil(long account, long measureFrom, long end) throws Exception {
    long committed = 0;
    long toMariadb = 0;
    StringBuilder times = new StringBuilder();
    for (long begun = System.nanoTime(); begun - end < 0; begun = System.nanoTime()) {
      long id = account * IDS_PER_WORKER + committed;
      long amount = id % 2 == 0 ? 1 : -1;
      manager.begin();
      for (Ledger ledger : ledgers) {
        ledger.add(id, account, ledger.mariadb() ? amount * (ledgers.size() - 1) : -amount);
      }
      manager.commit();
      long now = System.nanoTime();
      ++committed;
      toMariadb += amount;
      if (now - measureFrom >= 0 && now - end < 0) {
        times.append(' ').append((now - begun) / 1000);
      }
    }
    return committed + " " + toMariadb + times;
  }

  /** The number behind `name=` in the query of a request. */
  private static int number(HttpExchange exchange, String name) {
    for (String parameter : exchange.getRequestURI().getQuery().split("&")) {
      if (parameter.startsWith(name + "=")) {
        return Integer.parseInt(parameter.substring(name.length() + 1));
      }
    }
    throw new IllegalArgumentException("the request lacks " + name);
  }

  private interface Call {
    String run(HttpExchange exchange) throws Exception;
  }

  private static void serve(HttpServer server, String path, Call call) {
    server.createContext(path, exchange -> {
      int code = 200;
      String text;
      try {
        text = call.run(exchange);
      } catch (Exception error) {
        code = 500;
        StringWriter trace = new StringWriter();
        error.printStackTrace(new PrintWriter(trace));
        text = trace.toString();
      }
      byte[] answer = text.getBytes(UTF_8);
      exchange.sendResponseHeaders(code, answer.length == 0 ? -1 : answer.length);
      exchange.getResponseBody().write(answer);
      exchange.close();
    });
  }

  public static void main(String[] arguments) throws IOException {
    List<Database> databases = Stream.of(arguments).skip(4).map(argument -> argument.split("=", 3))
        .map(parts -> new Database(parts[0], parts[1], URI.create(parts[2]))).toList();
    TransferRunner runner = new TransferRunner(arguments[0], arguments[2], arguments[3], databases);
    HttpServer server = HttpServer.create(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), Integer.parseInt(arguments[1])), 0);
    serve(server, "/open", exchange -> runner.open(number(exchange, "workers")));
    serve(server, "/work",
        exchange -> runner.work(number(exchange, "warmup_ms"), number(exchange, "length_ms")));
    server.start();
  }
}
