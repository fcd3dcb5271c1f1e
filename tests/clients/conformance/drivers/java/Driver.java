import static java.nio.charset.StandardCharsets.UTF_8;

import assent.AbortedException;
import assent.AlreadyCommittedException;
import assent.AssentClient;
import assent.AssentException;
import assent.BatchStatement;
import assent.ClientOptions;
import assent.HeuristicException;
import assent.JoinOptions;
import assent.KeyInUseException;
import assent.LockRequest;
import assent.NamedLock;
import assent.OutcomeUnknownException;
import assent.Row;
import assent.Rows;
import assent.Sql;
import assent.Timeouts;
import assent.Tls;
import assent.Transaction;
import assent.jakarta.AssentTransactionManager;
import com.google.gson.Gson;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/**
 * The conformance driver of clients/java, on HikariCP; see ../../README.md. With the argument "jta"
 * it uses the TransactionManager wherever a command needs no key and no retries.
 */
public final class Driver {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Gson GSON = new Gson();

  private final boolean jta;
  private final BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
  private final PrintStream output = new PrintStream(System.out, true, UTF_8);
  private final ExecutorService otherThread = Executors.newSingleThreadExecutor();
  private Command lastConnect;
  private boolean localFirst;
  private AssentClient client;
  private Databases databases;
  private Transaction tx;
  private Connection taskConnection;
  private NamedLock lock;
  private Exception lastError;
  private Thread closer;

  private Driver(boolean jta) {
    this.jta = jta;
  }

  public static void main(String[] arguments) throws IOException {
    Driver driver = new Driver(arguments[0].equals("jta"));
    Thread main = Thread.currentThread();
    sun.misc.Signal.handle(new sun.misc.Signal("INT"), signal -> {
      main.interrupt();
      driver.send(Map.of("value", "cancelled"));
    });
    while (true) {
      driver.serve(driver.receive());
    }
  }

  private Command receive() throws IOException {
    String line = input.readLine();
    if (line == null) {
      Runtime.getRuntime().halt(0);
    }
    return GSON.fromJson(line, Command.class);
  }

  private void send(Map<String, ?> reply) {
    output.println(GSON.toJson(reply));
  }

  private void serve(Command command) {
    try {
      Object value = perform(command);
      if (Thread.interrupted()) { // The library keeps the interrupt for its caller.
        throw new InterruptedException();
      }
      send(Map.of("value", value == null ? "" : value));
    } catch (Exception error) {
      lastError = error;
      send(describe(error));
    }
  }

  private static Map<String, ?> describe(Exception error) {
    Throwable ours = error instanceof SQLException || error.getCause() == null ? error
        : error instanceof AssentException ? error : error.getCause();
    String kind = ours instanceof AbortedException ? "aborted"
        : ours instanceof OutcomeUnknownException ? "unknown"
        : ours instanceof HeuristicException ? "violated"
        : ours instanceof KeyInUseException ? "key_in_use" : "other";
    return Map.of("error", kind, "message", error.toString(),
        "retryable", ours instanceof AssentException known && known.retryable(),
        "cause", ours instanceof AbortedException aborted ? aborted.abort().cause().name() : "");
  }

  private Object perform(Command c) throws Exception {
    switch (c.op) {
      case "connect" -> connect(c, false);
      case "transaction" -> transaction(c);
      case "bad_parameter" -> tx.execute(c.resource, "SELECT ?::text", new Object());
      case "start" -> otherThread.submit(() -> tx.execute(c.resource, c.sql));
      case "end_locally" -> databases.endLocally(c.resource, c.commit);
      case "nested" -> {
        for (String sql : List.of("BEGIN", c.sql, c.commit ? "COMMIT" : "ROLLBACK")) {
          Databases.query(databases.connection(c.resource), sql);
        }
      }
      case "spawn" -> taskConnection = databases.anotherHandle(c.resource);
      case "in_task" -> otherThread.submit(() -> Databases.query(taskConnection, c.sql)).get();
      case "on_commit" -> onCommit(Path.of(c.path));
      case "unlock" -> lock.close();
      default -> {
        return valueOf(c);
      }
    }
    return null;
  }

  private Object valueOf(Command c) throws Exception {
    return switch (c.op) {
      case "join" -> client.join(c.context, new JoinOptions(c.label, c.key, c.fingerprint),
          joined -> body(joined, c));
      case "context" -> tx.context();
      case "snapshot" -> client.snapshot(c.resources, begun -> body(begun, c));
      case "run_batch" -> runBatch(c);
      case "close" -> close(c);
      case "execute" -> tx.execute(c.resource, c.statement()).count();
      case "batch" -> tx.executeBatch(c.resource, c.statements.stream().map(Command::statement)
          .toList()).stream().map(Rows::count).toList();
      case "result_sets" -> resultSets(c);
      case "query" -> databases.query(c);
      case "lock" -> lock(new LockRequest(c.name, c.shared, Duration.ofMillis(c.waitMs), ""));
      case "held" -> lock.held();
      case "ask" -> client.ask(c.sql, c.resources, c.reduce, false, PATIENCE).rows().stream()
          .map(row -> row.values().get(row.values().size() - 1).toString()).toList();
      case "outcome" -> client.resolve(c.gtrid, PATIENCE).outcome().name();
      default -> throw new IllegalArgumentException("unknown op " + c.op);
    };
  }

  private void connect(Command c, boolean local) {
    lastConnect = c;
    localFirst = local;
    if (client != null) {
      databases.close();
      client.close();
    }
    List<String> agents = new ArrayList<>(); // The client prefers later entries.
    c.agents.forEach((resource, all) -> all.forEach(one -> agents.add(0, resource + "=" + one)));
    ClientOptions options = new ClientOptions().localFirst(local);
    if (c.promoteMs != null) {
      options.promotionTimeout(Duration.ofMillis(c.promoteMs));
    }
    if (c.lend != null) {
      options.heldSessionsMax(c.lend.heldMax).holdTimeout(Duration.ofMillis(c.lend.holdMs));
    }
    if (!c.coordinators.isEmpty()) {
      options.coordinators(String.join(",", c.coordinators));
    }
    if (c.tls != null) {
      options.tls(new Tls(Path.of(c.tls.get("ca_file")), Path.of(c.tls.get("cert_file")),
          Path.of(c.tls.get("key_file"))));
    }
    if (!agents.isEmpty()) {
      options.agents(String.join(",", agents));
    }
    client = new AssentClient(options.timeouts(
        new Timeouts(PATIENCE, PATIENCE, Duration.ofMillis(c.workMs), PATIENCE, PATIENCE)));
    databases = new Databases(client, c);
  }

  private void transaction(Command c) throws Exception {
    if (c.localFirst != localFirst) { // Only the client has this option.
      connect(lastConnect, c.localFirst);
    }
    if (jta && c.key.isEmpty() && !c.retry) {
      AssentTransactionManager manager =
          new AssentTransactionManager(client, c.options().onePhase(true));
      manager.begin();
      try {
        body(client.current().orElseThrow(), c);
      } catch (Exception e) {
        manager.rollback();
        throw e;
      }
      manager.commit();
      return;
    }
    try {
      client.run(c.options().retryFor(c.retry ? PATIENCE : Duration.ZERO), begun -> body(begun, c));
    } catch (AlreadyCommittedException expected) {
      return;
    }
  }

  private List<Long> runBatch(Command c) {
    try {
      return client.batch(c.options(), c.statements.stream()
              .map(one -> new BatchStatement(one.resource, one.statement())).toList())
          .rows().stream().map(Rows::count).toList();
    } catch (AlreadyCommittedException expected) {
      return List.of();
    }
  }

  private void onCommit(Path file) {
    new AssentTransactionManager(client).registerInterposedSynchronization(new Synchronization() {
      @Override
      public void beforeCompletion() {}

      @Override
      public void afterCompletion(int status) {
        try {
          if (status == Status.STATUS_COMMITTED) {
            Files.createFile(file);
          }
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    });
  }

  private boolean close(Command c) throws InterruptedException {
    if (c.inside) {
      client.close();
      return true;
    }
    if (closer == null || !closer.isAlive()) {
      closer = new Thread(client::close);
      closer.start();
    }
    closer.join(Math.max(c.waitMs, 1));
    return !closer.isAlive();
  }

  private String body(Transaction begun, Command c) throws Exception {
    tx = begun;
    if (!c.beginsLocally()) {
      databases.enlist(c.own);
    }
    boolean named = !c.onePhase && !c.localFirst;
    send(Map.of("gtrid", named ? tx.gtrid() : "", "context", named ? tx.context() : ""));
    while (true) {
      Command command = receive();
      switch (command.op) {
        case "return" -> {
          return command.value;
        }
        case "throw" -> throw new IllegalStateException("the body failed");
        case "rethrow" -> throw lastError;
        default -> serve(command);
      }
    }
  }

  private List<List<Object>> resultSets(Command c) {
    Sql sql = Sql.of(c.sql, 5);
    List<Row> first = new ArrayList<>();
    Rows result = switch (c.way) {
      case "stream" -> tx.stream(c.resource, sql, first::add);
      case "batch" -> tx.executeBatch(c.resource, List.of(sql)).get(0);
      default -> tx.execute(c.resource, sql);
    };
    first.addAll(result.rows());
    return Stream.concat(Stream.of(first), result.moreResults().stream().map(Rows::rows))
        .map(rows -> rows.stream().map(row -> row.values().get(0)).toList()).toList();
  }

  private long lock(LockRequest request) {
    if (client.current().isPresent()) {
      return tx.lock(request);
    }
    lock = client.lock(request);
    return lock.token();
  }
}
