import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AssentClient;
import assent.AssentDataSource;
import com.zaxxer.hikari.HikariDataSource;
import jakarta.transaction.HeuristicMixedException;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Transaction;
import java.io.ByteArrayInputStream;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** The JDBC objects of AssentDataSource. The conformance suite covers the guards on SQL text. */
final class ConnectionsTest extends Bank {
  private void assertCannotCommit() throws SQLException {
    assertThrows(RollbackException.class, manager::commit);
    assertKept("", "");
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void handlesShareOneSessionUntilTheEnd(String resource) throws Exception {
    begin();
    run(source(resource), insert("a"));
    assertEquals(List.of("a"), run(source(resource), "SELECT id FROM kept"));
    assertEquals(List.of(), observe(resource, "SELECT id FROM kept"));
    manager.commit();
    assertEquals("a", kept(resource));
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void statementFromBeforeTheTransactionEnlists(String resource) throws Exception {
    try (Connection connection = source(resource).getConnection();
        PreparedStatement insert = connection.prepareStatement("INSERT INTO kept VALUES (?, 0)")) {
      for (String row : List.of("a", "b", "c")) {
        insert.setString(1, row);
        begin();
        insert.executeUpdate();
        assertFalse(connection.getAutoCommit());
        if (row.equals("b")) {
          manager.commit();
        } else {
          manager.rollback();
        }
      }
      assertTrue(connection.getAutoCommit());
      run(connection, insert("d"));
    }
    assertEquals("bd", kept(resource));
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void suspendedTransactionKeepsItsConnection(String resource) throws Exception {
    begin();
    try (Connection outer = source(resource).getConnection()) {
      run(outer, insert("a"));
      Transaction suspended = manager.suspend();
      assertFails(SQLException.class, "not this thread's", () -> run(outer, insert("b")));
      run(source(resource), insert("c"));
      begin();
      run(source(resource), insert("d"));
      assertFails(SQLException.class, "not this thread's", () -> run(outer, insert("e")));
      assertThrows(RollbackException.class, manager::commit);
      inThread(() -> {
        manager.resume(suspended);
        run(outer, insert("f"));
        manager.commit();
        return null;
      }).get();
    }
    assertEquals("acf", kept(resource));
  }

  @Test
  void threadOfAnEndedTransactionCannotWorkOutsideIt() throws Exception {
    begin();
    write("a");
    Transaction transaction = manager.getTransaction();
    inThread(() -> {
      transaction.rollback();
      return null;
    }).get();
    assertThrows(SQLException.class, () -> run(pg, insert("b")));
    assertCannotCommit();
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void everyWayToEndTheTransactionIsRefused(String resource) throws Exception {
    interface Use {
      void on(Connection connection) throws SQLException;
    }

    List<Use> uses = List.of(
        c -> {
          run(c, insert("b"));
          c.setAutoCommit(true);
        },
        c -> c.prepareStatement("COMMIT").execute(),
        c -> c.createStatement().executeLargeUpdate("ROLLBACK"),
        c -> c.createStatement().getConnection().commit(),
        c -> c.createStatement().executeQuery("SELECT 1").getStatement().getConnection().commit(),
        c -> c.getMetaData().getConnection().commit(),
        c -> c.unwrap(Connection.class).commit(),
        c -> c.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE),
        c -> {
          Statement batch = c.createStatement();
          batch.addBatch(insert("b"));
          batch.addBatch("COMMIT");
          batch.executeBatch();
        });
    for (Use use : uses) {
      begin();
      write("a");
      try (Connection connection = source(resource).getConnection()) {
        assertFails(SQLException.class, "is not allowed", () -> use.on(connection));
      }
      assertCannotCommit();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void savepointUndoesAnError(String resource) throws Exception {
    warmUp(pg, my);
    begin();
    write("a");
    try (Connection connection = source(resource).getConnection()) {
      Savepoint savepoint = connection.setSavepoint("it's \"mine\"; COMMIT");
      run(connection, insert("b"));
      assertThrows(SQLException.class, () -> run(connection, insert("a")));
      connection.rollback(savepoint);
      connection.releaseSavepoint(savepoint);
      assertEquals("it's \"mine\"; COMMIT", savepoint.getSavepointName());
    }
    manager.commit();
    assertKept("a", "a");
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void swallowedErrorOfABatchPreventsTheCommit(String resource) throws Exception {
    begin();
    write("a");
    try (Connection connection = source(resource).getConnection();
        PreparedStatement batch = connection.prepareStatement("INSERT INTO kept VALUES (?, 0)")) {
      for (String row : List.of("b", "a")) {
        batch.setString(1, row);
        batch.addBatch();
      }
      assertThrows(SQLException.class, batch::executeBatch);
    }
    assertCannotCommit();
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void isolationLevelSetBeforeTheFirstStatementHolds(String resource) throws Exception {
    boolean postgresql = resource.equals(PG);
    begin();
    try (Connection connection = source(resource).getConnection()) {
      connection.setTransactionIsolation(postgresql ? Connection.TRANSACTION_REPEATABLE_READ
          : Connection.TRANSACTION_READ_COMMITTED);
      assertEquals(List.of(), run(connection, "SELECT id FROM kept"));
      observe(resource, insert("a"));
      assertEquals(postgresql ? List.of() : List.of("a"), run(connection, "SELECT id FROM kept"));
    }
    manager.commit();
  }

  @Test
  void poolsWithoutAutoCommitKeepTheirMode() throws Exception {
    List<HikariDataSource> pools = List.of(pool(PG), pool(MY));
    pools.forEach(pool -> pool.setAutoCommit(false));
    pg = new AssentDataSource(client, PG, pools.get(0));
    my = new AssentDataSource(client, MY, pools.get(1));
    warmUp(pg, my);
    begin();
    try (Connection connection = pg.getConnection()) {
      assertEquals("public", connection.getSchema());
      write("a");
      manager.commit();
      assertFalse(connection.getAutoCommit());
    }
    write("b"); // Never committed.
    assertKept("a", "a");
  }

  @Test
  void postgresqlFeaturesThatNeedATransactionWork() throws Exception {
    warmUp(pg, my);
    begin();
    write("a");
    try (Connection connection = pg.getConnection();
        PreparedStatement large = connection.prepareStatement("SELECT length(lo_get(?))");
        Statement cursor = connection.createStatement()) {
      large.setBlob(1, new ByteArrayInputStream(new byte[5000]));
      ResultSet length = large.executeQuery();
      assertTrue(length.next());
      assertEquals(5000, length.getInt(1));
      cursor.setFetchSize(1); // Only a cursor avoids the division by zero.
      assertTrue(cursor.executeQuery("SELECT 1 / (5 - n) FROM generate_series(1, 9) n").next());
      assertEquals(1, connection.unwrap(PGConnection.class).getCopyAPI()
          .copyIn("COPY kept (id) FROM STDIN", new StringReader("b\n")));
    }
    manager.commit();
    assertKept("ab", "a");
  }

  @Test
  void commitOnTheDriversConnectionKeepsNothing() throws Exception {
    warmUp(pg, my);
    begin();
    write("a");
    try (Connection connection = pg.getConnection()) {
      Connection raw = (Connection) connection.unwrap(PGConnection.class);
      assertFails(SQLException.class, "COMMIT is not allowed", raw::commit);
    }
    assertThrows(HeuristicMixedException.class, manager::commit);
    assertKept("", "");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void rollbackOnTheDriversConnectionIsDetected(boolean warm) throws Exception {
    Connection raw;
    try (Connection connection = pg.getConnection()) {
      raw = (Connection) connection.unwrap(PGConnection.class);
    }
    if (warm) {
      warmUp(pg, my);
    }
    begin();
    write("a");
    raw.rollback();
    run(raw, insert("b")); // In a new transaction, which PREPARE would accept.
    assertThrows(HeuristicMixedException.class, manager::commit);
    assertKept("", "");
  }

  @Test
  void arraysWorkAndDoNotLeadToTheDriver() throws Exception {
    begin();
    try (Connection connection = pg.getConnection();
        PreparedStatement echo = connection.prepareStatement("SELECT ?::text[]")) {
      String[] texts = {"a,\"b", null};
      echo.setArray(1, connection.createArrayOf("text", texts));
      ResultSet rows = echo.executeQuery();
      assertTrue(rows.next());
      assertArrayEquals(texts, (String[]) rows.getArray(1).getArray());
      assertNull(rows.getArray(1).getResultSet().getStatement());
    }
    manager.commit();
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void driversConnectionIsClosedByAnotherThreadsRollback(String resource) throws Exception {
    Class<?> type;
    try (Connection plain = direct(resource)) {
      type = plain.getClass();
    }
    begin();
    try (Connection connection = source(resource).getConnection()) {
      Connection raw = (Connection) connection.unwrap(type);
      run(raw, insert("a"));
      Transaction transaction = manager.getTransaction();
      inThread(() -> {
        transaction.rollback();
        return null;
      }).get();
      assertThrows(SQLException.class, () -> run(raw, insert("b")));
    }
    assertCannotCommit();
  }

  @Test
  void earlierUnwrapDoesNotFixTheIsolationLevel() throws Exception {
    try (Connection connection = pg.getConnection()) {
      connection.unwrap(PGConnection.class);
    }
    isolationLevelSetBeforeTheFirstStatementHolds(PG);
  }

  @Test
  void poolsOwnOpenTransactionIsCommittedUnlessItHasWritten() throws Exception {
    List<HikariDataSource> pools = List.of(pool(PG), pool(PG));
    pools.forEach(pool -> pool.setAutoCommit(false));
    pools.get(0).setConnectionInitSql("SET application_name = 'initialized'");
    pools.get(1).setConnectionInitSql(insert("a"));
    pools.get(1).setMaximumPoolSize(1);
    begin();
    assertEquals(List.of("initialized"),
        run(new AssentDataSource(client, PG, pools.get(0)), "SHOW application_name"));
    assertFails(SQLException.class, "uncommitted changes",
        () -> run(new AssentDataSource(client, PG, pools.get(1)), "SELECT 1"));
    assertThrows(RollbackException.class, manager::commit);
    assertEquals(List.of(), observe(PG, "SELECT id FROM kept"));
  }

  @Test
  void poolOfTheMariadbDriverIsRefused() throws Exception {
    HikariDataSource settings = pool(MY);
    org.mariadb.jdbc.MariaDbPoolDataSource pool =
        closing(new org.mariadb.jdbc.MariaDbPoolDataSource(
        settings.getJdbcUrl().replace("mysql:", "mariadb:")
            + "&maxPoolSize=1&user=" + settings.getUsername()));
    assertFails(
        SQLException.class, "HikariCP", new AssentDataSource(client, MY, pool)::getConnection);
  }

  @Test
  void misconfiguredDataSourcesAreNamed() throws Exception {
    AssentClient other = closing(new AssentClient(coordinator.address(), agent.address()));
    Map<String, DataSource> cases = Map.of(
        "typo", new AssentDataSource(client, "typo", pool(PG)),
        "another kind of database", new AssentDataSource(client, MY, pool(PG)),
        "another AssentClient", new AssentDataSource(other, PG, pool(PG)));
    for (Map.Entry<String, DataSource> entry : cases.entrySet()) {
      begin();
      for (int attempt = 0; attempt < 2; attempt++) {
        assertFails(SQLException.class, entry.getKey(), () -> run(entry.getValue(), insert("a")));
      }
      assertCannotCommit();
    }
  }

  @Test
  void poolAroundTheWrapperIsRefused() {
    HikariDataSource outer = closing(new HikariDataSource());
    outer.setDataSource(pg);
    assertFails(Exception.class, "put the pool inside", outer::getConnection);
  }
}
