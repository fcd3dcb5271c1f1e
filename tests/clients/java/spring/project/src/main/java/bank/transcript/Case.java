package bank.transcript;

import bank.beans.Work;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.jdbc.core.JdbcTemplate;

/** One running case: it writes labelled rows to the table marks, and records events. */
public final class Case {
  /** The body of a case. */
  @FunctionalInterface
  public interface Body {
    void run(Case c) throws Exception;
  }

  public static final String INSERT = "INSERT INTO marks(id, owner, label) VALUES (?, ?, ?)";

  private final String name;
  private final List<JdbcTemplate> databases;
  private final List<String> events = new CopyOnWriteArrayList<>();

  Case(String name, List<JdbcTemplate> databases) {
    this.name = name;
    this.databases = databases;
  }

  public String name() {
    return name;
  }

  /** Returns the primary key of this case's row with that label. */
  public String id(String label) {
    return name + "/" + label;
  }

  /** Inserts a row into both databases. */
  public void write(String label) {
    databases.forEach(database -> write(database, label));
  }

  public void write(JdbcTemplate database, String label) {
    database.update(INSERT, id(label), name, label);
  }

  /** Returns the labels of this case's rows that are visible through the template. */
  public List<String> read(JdbcTemplate database) {
    return database.queryForList(
        "SELECT label FROM marks WHERE owner = ? ORDER BY label", String.class, name);
  }

  /** Records the rows that the application sees in each database. */
  public void noteVisibleRows() {
    databases.forEach(database -> note("sees " + String.join("+", read(database))));
  }

  public void note(String event) {
    events.add(event);
  }

  /** Runs the work, and records its exception instead of propagating it. */
  public void catching(Work work) {
    try {
      work.run();
    } catch (Exception | Error thrown) {
      note("caught " + thrown.getClass().getSimpleName());
    }
  }

  List<String> events() {
    return events;
  }
}
