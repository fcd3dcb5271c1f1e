import static java.nio.charset.StandardCharsets.UTF_8;

import assent.AbortedException;
import assent.AlreadyCommittedException;
import assent.AssentClient;
import assent.AssentException;
import assent.HeuristicException;
import assent.JoinOptions;
import assent.KeyInUseException;
import assent.LockRequest;
import assent.NamedLock;
import assent.OutcomeUnknownException;
import assent.Transaction;
import assent.TransactionOptions;
import assent.spring.DistributedTransactionTemplate;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.sql.DataSource;
import org.slf4j.LoggerFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.StatementCallback;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The conformance driver of the Spring Boot starter, with JdbcTemplate; see ../../README.md. A
 * TransactionTemplate makes the same calls of the transaction manager as a transactional method.
 */
public final class SpringDriver {
  private final Scanner input = new Scanner(System.in, UTF_8);
  private final PrintStream output = new PrintStream(System.out, true, UTF_8);
  private final ExecutorService otherThread = Executors.newSingleThreadExecutor();
  private ConfigurableApplicationContext context;
  private AssentClient client;
  private String taskResource;
  private NamedLock lock;
  private RuntimeException lastError;

  public static void main(String[] arguments) {
    SpringDriver driver = new SpringDriver();
    System.setOut(System.err); // Logback would write to the standard output.
    ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.ERROR);
    Thread main = Thread.currentThread();
    sun.misc.Signal.handle(new sun.misc.Signal("INT"), signal -> {
      main.interrupt();
      driver.send(Map.of("value", "cancelled"));
    });
    while (true) {
      driver.serve(driver.receive());
    }
  }

  private JsonNode receive() {
    if (!input.hasNextLine()) {
      Runtime.getRuntime().halt(0);
    }
    return JsonMapper.shared().readTree(input.nextLine());
  }

  private void send(Map<String, ?> reply) {
    output.println(JsonMapper.shared().writeValueAsString(reply));
  }

  private static String text(JsonNode c, String name) {
    return c.path(name).asString("");
  }

  private void serve(JsonNode c) {
    try {
      Object value = perform(c, text(c, "resource"), text(c, "sql"));
      if (Thread.interrupted()) { // The library keeps the interrupt for its caller.
        throw new InterruptedException();
      }
      send(Map.of("value", value == null ? "" : value));
    } catch (Exception error) {
      Thread.interrupted();
      lastError = error instanceof RuntimeException unchecked ? unchecked
          : new IllegalStateException(error);
      send(describe(error));
    }
  }

  /** Spring's exceptions have Assent's as their cause. */
  private static Map<String, ?> describe(Exception error) {
    Throwable ours = error instanceof AssentException ? error : error.getCause();
    String kind = ours instanceof AbortedException ? "aborted"
        : ours instanceof OutcomeUnknownException ? "unknown"
        : ours instanceof HeuristicException ? "violated"
        : ours instanceof KeyInUseException ? "key_in_use" : "other";
    return Map.of("error", kind, "message", error + ": " + error.getCause(),
        "retryable", ours instanceof AssentException known && known.retryable(),
        "cause", ours instanceof AbortedException aborted ? aborted.abort().cause().name() : "");
  }

  private Object perform(JsonNode c, String resource, String sql) throws Exception {
    switch (text(c, "op")) {
      case "connect" -> connect(c);
      case "transaction" -> transaction(c);
      case "bad_parameter" -> tx().execute(resource, "SELECT ?::text", new Object());
      case "start" -> {
        Transaction tx = tx();
        otherThread.submit(() -> tx.execute(resource, sql));
      }
      case "bypass" -> {
        try (Connection connection = pool(resource).getConnection();
            Statement statement = connection.createStatement()) {
          statement.execute(sql);
        }
      }
      case "outside" -> outside(resource, sql);
      case "second_pool" -> query("second_" + resource, sql);
      case "end_locally" -> endLocally(resource, c.get("commit").asBoolean());
      case "nested" -> nested(resource, sql, c.get("commit").asBoolean());
      case "spawn" -> taskResource = resource;
      case "in_task" -> otherThread.submit((Callable<?>) () -> query(taskResource, sql)).get();
      case "on_commit" -> onCommit(Path.of(text(c, "path")));
      case "unlock" -> lock.close();
      default -> {
        return valueOf(c, resource, sql);
      }
    }
    return null;
  }

  private Object valueOf(JsonNode c, String resource, String sql) {
    return switch (text(c, "op")) {
      case "join" -> client.join(text(c, "context"),
          new JoinOptions(text(c, "label"), text(c, "key"), text(c, "fingerprint")),
          joined -> template().execute(status -> body(true)));
      case "context" -> tx().context();
      case "execute" -> tx().execute(resource, sql).count();
      case "query" -> c.has("parameters") ? new JdbcTemplate(pool(resource))
          .queryForList(sql, c.get("parameters").get(0).asString()) : query(resource, sql);
      case "lock" -> lock(new LockRequest(text(c, "name"), false,
          Duration.ofMillis(c.path("wait_ms").asLong(0)), ""));
      case "outcome" -> client.resolve(text(c, "gtrid"), Application.PATIENCE).outcome().name();
      case "close" -> {
        context.close();
        yield true;
      }
      default -> throw new IllegalArgumentException("unknown command " + c);
    };
  }

  private void connect(JsonNode c) {
    if (context != null) {
      context.close();
    }
    context = Application.start(c);
    client = context.getBean(AssentClient.class);
  }

  private DataSource pool(String resource) {
    return context.getBean(resource, DataSource.class);
  }

  private TransactionTemplate template() {
    return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
  }

  private Transaction tx() {
    return client.current().orElseThrow();
  }

  private void transaction(JsonNode c) {
    TransactionTemplate template = template();
    if (!c.path("ordinary").asBoolean(false) || c.path("declared").asBoolean(false)) {
      template = new DistributedTransactionTemplate(template.getTransactionManager());
    }
    transaction(c, template);
  }

  private void transaction(JsonNode c, TransactionTemplate template) {
    if (c.has("timeout_ms")) {
      template.setTimeout(Math.toIntExact(c.get("timeout_ms").asLong() / 1000));
    }
    boolean named = !c.path("local_first").asBoolean(false);
    Runnable method = () -> template.execute(status -> body(named));
    boolean retry = c.path("retry").asBoolean(false);
    if (!retry && !c.has("key") && !c.has("serializable")) {
      method.run();
      return;
    }
    TransactionOptions options = TransactionOptions.DEFAULT.serializable(c.has("serializable"))
        .retryFor(retry ? Application.PATIENCE : Duration.ZERO);
    try {
      client.run(c.has("key") ? options.key(text(c, "key")) : options, tx -> method.run());
    } catch (AlreadyCommittedException expected) {
      return;
    }
  }

  private String body(boolean named) {
    send(Map.of("gtrid", named ? tx().gtrid() : "", "context", named ? tx().context() : ""));
    while (true) {
      JsonNode c = receive();
      switch (text(c, "op")) {
        case "return" -> {
          return text(c, "value");
        }
        case "throw" -> throw new IllegalStateException("the body failed");
        case "rethrow" -> throw lastError;
        default -> serve(c);
      }
    }
  }

  private String query(String resource, String sql) {
    return new JdbcTemplate(pool(resource)).execute((StatementCallback<String>) statement -> {
      ResultSet rows = statement.execute(sql) ? statement.getResultSet() : null;
      return rows != null && rows.next() ? rows.getString(1) : null;
    });
  }

  private void endLocally(String resource, boolean commit) throws SQLException {
    Connection connection = DataSourceUtils.getConnection(pool(resource));
    if (commit) {
      connection.commit();
    } else {
      connection.rollback();
    }
  }

  private void outside(String resource, String sql) {
    TransactionTemplate template = template();
    template.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
    template.executeWithoutResult(status -> query(resource, sql));
  }

  private void nested(String resource, String sql, boolean commit) {
    TransactionTemplate template = template();
    template.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
    template.executeWithoutResult(status -> {
      query(resource, sql);
      if (!commit) {
        status.setRollbackOnly();
      }
    });
  }

  private static void onCommit(Path file) {
    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
      @Override
      public void afterCommit() {
        try {
          Files.createFile(file);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    });
  }

  private long lock(LockRequest request) {
    if (client.current().isPresent()) {
      return tx().lock(request);
    }
    lock = client.lock(request);
    return lock.token();
  }
}
