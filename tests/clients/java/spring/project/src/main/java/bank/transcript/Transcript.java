package bank.transcript;

import bank.beans.Application;
import bank.beans.Database;
import com.zaxxer.hikari.HikariDataSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.transaction.Status;
import javax.transaction.SystemException;
import javax.transaction.TransactionManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Runs cases, several at a time, and prints one line of tab-separated fields for each: its name,
 * the class of its exception, its events, the rows that PostgreSQL and MariaDB have kept, and the
 * exception's chain of causes. The arguments are the names of the classes that supply the beans.
 */
public final class Transcript implements AutoCloseable {
  private static final int THREADS = 4;

  private final Map<String, Case.Body> bodies = new LinkedHashMap<>();
  private final List<HikariDataSource> observers =
      List.of(Database.POSTGRESQL.pool(), Database.MARIADB.pool());
  private final List<JdbcTemplate> databases;
  private final TransactionManager jta;

  Transcript(JdbcTemplate postgresqlTemplate, JdbcTemplate mariadbTemplate,
      TransactionManager jta) {
    this.databases = List.of(postgresqlTemplate, mariadbTemplate);
    this.jta = jta;
  }

  /** Runs the cases of all beans that implement {@link Cases}. */
  public static void main(String[] arguments) throws Exception {
    try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
      context.register(Application.class, Transcript.class);
      for (String name : arguments) {
        context.register(Class.forName(name));
      }
      context.refresh();
      Transcript transcript = context.getBean(Transcript.class);
      context.getBeansOfType(Cases.class).values().forEach(cases -> cases.addTo(transcript));
      transcript.print();
    }
  }

  /** Adds a case. Its name must be unique. */
  public void add(String name, Case.Body body) {
    if (bodies.put(name, body) != null) {
      throw new IllegalArgumentException("duplicate case: " + name);
    }
  }

  @Override
  public void close() {
    observers.forEach(HikariDataSource::close);
  }

  private void print() throws Exception {
    List<Callable<String>> runs = new ArrayList<>();
    bodies.forEach((name, body) -> runs.add(() -> run(new Case(name, databases), body)));
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      for (Future<String> line : threads.invokeAll(runs)) {
        System.out.println(line.get());
      }
    } finally {
      threads.shutdown();
    }
  }

  private String run(Case c, Case.Body body) throws SystemException {
    Throwable thrown = null;
    try {
      body.run(c);
    } catch (Exception | Error e) {
      thrown = e;
    }
    if (jta.getStatus() != Status.STATUS_NO_TRANSACTION) {
      throw new IllegalStateException(c.name() + " left a transaction on its thread", thrown);
    }
    StringJoiner line = new StringJoiner("\t");
    line.add(c.name());
    line.add(thrown == null ? "" : standardName(thrown.getClass()));
    line.add(String.join(", ", c.events()));
    observers.forEach(pool -> line.add(String.join(" ", c.read(new JdbcTemplate(pool)))));
    return line.add(causes(thrown)).toString();
  }

  /** Bitronix throws its own subclasses of JTA's exceptions. */
  private static String standardName(Class<?> type) {
    return type.getName().startsWith("bitronix.")
        ? standardName(type.getSuperclass()) : type.getSimpleName();
  }

  private static String causes(Throwable thrown) {
    StringJoiner chain = new StringJoiner(" <- ");
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      chain.add(cause.toString().replaceAll("\\s+", " "));
    }
    return chain.toString();
  }
}
