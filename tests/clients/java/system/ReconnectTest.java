import static org.junit.jupiter.api.Assertions.assertThrows;

import assent.AssentDataSource;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.DriverDataSource;
import jakarta.transaction.RollbackException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Properties;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Drivers for MariaDB and MySQL that replace their session without reporting an error. */
final class ReconnectTest extends Bank {
  /** Without a pool, which would close the connection at its first error. */
  private void connectTo(UnaryOperator<String> changeUrl) {
    HikariDataSource settings = pool(MY);
    my = new AssentDataSource(client, MY, new DriverDataSource(
        changeUrl.apply(settings.getJdbcUrl()), null, new Properties(), settings.getUsername(),
        ""));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "&autoReconnectForPools=true", "&transactionReplay=true"})
  void silentReconnectEndsTheBranch(String option) throws Exception {
    connectTo(url -> url.replace("mariadb:", "mariadb:failover:") + "&autoReconnect=true" + option);
    begin();
    write("a");
    try (Connection connection = my.getConnection()) {
      PreparedStatement early = connection.prepareStatement(insert("c"));
      String id = run(connection, "SELECT CONNECTION_ID()").get(0);
      observe(MY, "KILL " + id);
      waitUntil("the session has ended", () -> observe(MY,
          "SELECT 1 FROM information_schema.processlist WHERE id = " + id).isEmpty());
      try {
        connection.getMetaData().getCatalogs();
      } catch (SQLException expectedWithoutReplay) {
        // The driver now knows of the loss, but the branch does not.
      }
      assertThrows(SQLException.class, early::executeUpdate);
      assertThrows(SQLException.class, () -> run(connection, insert("b")));
    }
    assertThrows(RollbackException.class, manager::commit);
    assertKept("", "");
  }

  @Test
  void driverDoesNotReturnToItsFirstHostDuringABranch() throws Exception {
    Relay first = closing(new Relay(relays.get(MY).address()));
    first.cutAfter(""); // Only the first login fails.
    connectTo(url -> url.replace("mariadb:", "mariadb:sequential:")
        .replace("//", "//" + first.address() + ",")
        + "&failOverReadOnly=false&secondsBeforeRetrySource=0&queriesBeforeRetrySource=20");
    try (Connection connection = my.getConnection()) {
      begin();
      for (int row = 0; row < 40; row++) {
        run(connection, insert("row" + row));
      }
      manager.rollback();
      run(connection, insert("autocommit"));
    }
    assertKept("", "autocommit");
  }
}
