package bank.parity;

import bank.beans.Propagations;
import bank.transcript.Case;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** Held connections, Spring's proxies for data sources, and failed statements. */
class ConnectionCases implements Cases {
  private final Propagations methods;
  private final JdbcTemplate postgresql;
  private final JdbcTemplate mariadb;

  ConnectionCases(Propagations methods, JdbcTemplate postgresqlTemplate,
      JdbcTemplate mariadbTemplate) {
    this.methods = methods;
    this.postgresql = postgresqlTemplate;
    this.mariadb = mariadbTemplate;
  }

  @Override
  public void addTo(Transcript transcript) {
    addHeldConnections(transcript, "postgresql ", postgresql);
    addHeldConnections(transcript, "mariadb ", mariadb);
    addProxies(transcript, "postgresql ", postgresql.getDataSource());
    addProxies(transcript, "mariadb ", mariadb.getDataSource());
    addFailedStatements(transcript, "postgresql ", postgresql);
    addFailedStatements(transcript, "mariadb ", mariadb);
    transcript.add("visibility", c -> methods.required(() -> {
      c.write("before");
      methods.notSupported(c::noteVisibleRows);
      methods.requiresNew(c::noteVisibleRows);
      c.noteVisibleRows();
    }));
    transcript.add("first write after rollback-only", c -> methods.required(() -> {
      c.catching(() -> methods.required(Ending.RUNTIME));
      c.write("late");
    }));
  }

  private void addHeldConnections(Transcript transcript, String prefix, JdbcTemplate database) {
    for (Ending ending : List.of(Ending.RETURN, Ending.RUNTIME)) {
      transcript.add(prefix + "alone:" + ending, c -> methods.required(() -> {
        c.write(database, "inner");
        ending.run();
      }));
      for (Ending inner : List.of(Ending.RETURN, Ending.RUNTIME)) {
        transcript.add(prefix + "held across REQUIRES_NEW:" + inner + " in REQUIRED:" + ending,
            c -> methods.required(() -> holdAcrossInner(c, database, inner, ending)));
      }
      transcript.add(prefix + "opened before REQUIRED:" + ending, c -> {
        try (Connection connection = database.getDataSource().getConnection()) {
          methods.required(() -> {
            insert(c, connection, "inner");
            ending.run();
          });
        }
      });
    }
    transcript.add(prefix + "local commit", c -> methods.required(() -> {
      try (Connection connection = database.getDataSource().getConnection()) {
        insert(c, connection, "inner");
        connection.commit();
      } catch (SQLException e) {
        c.note("refused");
      }
      Ending.RUNTIME.run();
    }));
  }

  private void addProxies(Transcript transcript, String prefix, DataSource source) {
    Map<String, DataSource> proxies = Map.of(
        "lazy", new LazyConnectionDataSourceProxy(source),
        "transaction-aware", new TransactionAwareDataSourceProxy(source));
    proxies.forEach((kind, proxy) -> {
      for (Ending ending : List.of(Ending.RETURN, Ending.RUNTIME)) {
        transcript.add(prefix + kind + " proxy:" + ending, c -> methods.required(() -> {
          c.write(new JdbcTemplate(proxy), "inner");
          ending.run();
        }));
      }
    });
  }

  private void addFailedStatements(Transcript transcript, String prefix, JdbcTemplate database) {
    transcript.add(prefix + "duplicate key", c -> methods.required(() -> {
      c.write("inner");
      c.write(database, "inner");
    }));
    transcript.add(prefix + "duplicate key caught", c -> methods.required(() -> {
      c.write("inner");
      c.catching(() -> c.write(database, "inner"));
    }));
    transcript.add(prefix + "duplicate key undone", c -> methods.required(() -> {
      try (Connection connection = database.getDataSource().getConnection()) {
        insert(c, connection, "inner");
        Savepoint savepoint = connection.setSavepoint();
        try {
          insert(c, connection, "inner");
        } catch (SQLException e) {
          connection.rollback(savepoint);
          c.note("undone");
        }
        insert(c, connection, "after");
      }
    }));
  }

  private void holdAcrossInner(Case c, JdbcTemplate database, Ending inner, Ending outer)
      throws Exception {
    try (Connection connection = database.getDataSource().getConnection()) {
      insert(c, connection, "before");
      c.catching(() -> methods.requiresNew(() -> {
        c.write(database, "inner");
        inner.run();
      }));
      insert(c, connection, "after");
    }
    outer.run();
  }

  private static void insert(Case c, Connection connection, String label) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(Case.INSERT)) {
      statement.setString(1, c.id(label));
      statement.setString(2, c.name());
      statement.setString(3, label);
      statement.executeUpdate();
    }
  }
}
