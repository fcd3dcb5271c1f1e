import assent.AssentClient;
import assent.AssentDataSource;
import com.zaxxer.hikari.HikariDataSource;
import java.net.URI;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A pool for each database. Unless it is pooled, its connection is borrowed until the close. */
final class Databases {
  private final Map<String, AssentDataSource> sources = new HashMap<>();
  private final Map<String, Connection> connections = new HashMap<>();
  private final List<HikariDataSource> pools = new ArrayList<>();
  private final boolean pooled;
  private final int poolSize;

  Databases(AssentClient client, Command c) {
    pooled = c.pool || c.lend != null;
    poolSize = c.lend == null ? 1 : c.lend.size;
    URI pg = URI.create(c.postgresql);
    open(client, "bank_pg", "jdbc:postgresql://" + pg.getHost() + ":" + pg.getPort() + pg.getPath(),
        pg.getUserInfo());
    open(client, "bank_my", "jdbc:" + c.mariadb.getOrDefault("connector", "mariadb") + "://"
        + c.mariadb.get("host") + ":" + c.mariadb.get("port") + "/" + c.mariadb.get("database")
        + "?sslMode=DISABLED", c.mariadb.get("user"));
  }

  private void open(AssentClient client, String resource, String url, String user) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url);
    pool.setUsername(user);
    pool.setMaximumPoolSize(poolSize);
    pools.add(pool);
    sources.put(resource, new AssentDataSource(client, resource, pool));
    if (pooled) {
      return;
    }
    try {
      connections.put(resource, anotherHandle(resource));
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  Connection connection(String resource) {
    return connections.get(resource);
  }

  Connection anotherHandle(String resource) throws SQLException {
    return sources.get(resource).getConnection();
  }

  /** Touches all connections, so that Begin registers them, and then begins their branches. */
  void enlist(List<String> resources) throws SQLException {
    if (pooled) {
      return;
    }
    for (String resource : resources) {
      connection(resource).getAutoCommit();
    }
    for (String resource : resources) {
      connection(resource).prepareStatement("SELECT 1").close();
    }
  }

  void endLocally(String resource, boolean commit) throws SQLException {
    if (commit) {
      connection(resource).commit();
    } else {
      connection(resource).rollback();
    }
  }

  String query(Command c) throws SQLException {
    try (Connection borrowed = pooled ? anotherHandle(c.resource) : null) {
      Connection connection = pooled ? borrowed : connection(c.resource);
      if (c.parameters == null) {
        return query(connection, c.sql);
      }
      try (PreparedStatement statement = connection.prepareStatement(c.sql)) {
        for (int i = 0; i < c.parameters.size(); i++) {
          statement.setString(i + 1, c.parameters.get(i));
        }
        return firstField(statement, statement.execute());
      }
    }
  }

  /** The first field as text, or null. */
  static String query(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      return firstField(statement, statement.execute(sql));
    }
  }

  private static String firstField(Statement statement, boolean hasRows) throws SQLException {
    ResultSet rows = hasRows ? statement.getResultSet() : null;
    return rows != null && rows.next() ? rows.getString(1) : null;
  }

  void close() {
    pools.forEach(HikariDataSource::close);
  }
}
