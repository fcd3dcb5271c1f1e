import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import assent.AssentDataSource;
import assent.TransactionOptions;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Settings of drivers and sessions. */
final class SessionSettingsTest extends Bank {
  private AssentDataSource single(String resource, String settings) {
    HikariDataSource pool = pool(resource);
    pool.setJdbcUrl(pool.getJdbcUrl() + "&" + settings);
    pool.setMaximumPoolSize(1);
    return new AssentDataSource(client, resource, pool);
  }

  @ParameterizedTest
  @ValueSource(strings = {"prepareThreshold=-1", "prepareThreshold=0", "autosave=always",
      "autosave=conservative", "autosave=always&cleanupSavepoints=true", "preferQueryMode=simple",
      "preferQueryMode=extendedCacheEverything&prepareThreshold=1", "defaultRowFetchSize=1"})
  void everyCommitSucceeds(String settings) throws Exception {
    pg = single(PG, settings);
    my = single(MY, "useServerPrepStmts=true");
    warmUp(pg, my);
    run(pg, "DEALLOCATE ALL");
    warmUp(pg, my);
    warmUp(pg);
    // With autosave, pgJDBC 42.5 sends SET TRANSACTION in a savepoint, where the server rejects it.
    boolean serializable = !settings.startsWith("autosave");
    client.run(TransactionOptions.DEFAULT.serializable(serializable), tx -> write("a"));
    assertKept("a", "a");
  }

  @Test
  void screenFollowsTheSqlMode() throws Exception {
    my = single(MY, "allowMultiQueries=true");
    client.run(tx -> run(my, "SELECT 'it\\'s; commit; it\\'s'"));
    run(my, "SET sql_mode = 'NO_BACKSLASH_ESCAPES'");
    assertEquals(List.of("C:\\"), client.call(tx -> run(my, "SELECT 'C:\\', 'a; commit later'")));
    assertFails(SQLException.class, "not allowed",
        () -> client.run(tx -> run(my, "SELECT 'C:\\'; XA END 'x'")));
  }

  @Test
  void refusedCleanupDoesNotReachTheNextBorrower() throws Exception {
    my = single(MY, "allowMultiQueries=false");
    manager.begin();
    try (Connection connection = my.getConnection()) {
      run(connection, "SET foreign_key_checks = 0");
      jakarta.transaction.Transaction transaction = manager.getTransaction();
      inThread(() -> {
        transaction.rollback();
        return null;
      }).get();
      assertThrows(SQLException.class, () -> run(connection, "SET foreign_key_checks = 1"));
    }
    manager.rollback();
    assertEquals(List.of("1"), run(my, "SELECT @@foreign_key_checks"));
  }

  @Test
  void unwrappingInASavepointThatIsRolledBackStillCommits() throws Exception {
    client.run(tx -> {
      write("a");
      try (Connection connection = pg.getConnection()) {
        Savepoint savepoint = connection.setSavepoint();
        connection.unwrap(org.postgresql.PGConnection.class);
        connection.rollback(savepoint);
      }
    });
    assertKept("a", "a");
  }
}
