import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.Action;
import assent.AssentDataSource;
import com.zaxxer.hikari.HikariDataSource;
import jakarta.transaction.HeuristicMixedException;
import java.sql.Connection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** Counts the round trips of JTA transactions on pooled connections. */
final class ShortPathTest extends Bank {
  private int serial;

  /** To PostgreSQL, MariaDB, the coordinator and the agent. */
  private List<Integer> roundTrips(DataSource... sources) throws Exception {
    List<Relay> all = List.of(relays.get(PG), relays.get(MY), coordinator, agent);
    all.forEach(Relay::takeRequests);
    manager.begin();
    for (DataSource source : sources) {
      run(source, insert("r" + serial++));
    }
    manager.commit();
    return all.stream().map(relay -> relay.takeRequests().size()).toList();
  }

  /** Also counts the calls to the agent. */
  private List<Object> callsOf(Action<Exception> work) throws Exception {
    List.of(coordinator, agent).forEach(Relay::takeRequests);
    client.run(work);
    return List.of(coordinator.takeCalls(), agent.takeRequests().size());
  }

  @Test
  void twoDatabasesNeedTwoCallsAndNoAgent() throws Exception {
    // BEGIN with the tag or XA START, the statement, PREPARE and COMMIT.
    assertReaches(List.of(4, 4, 2, 0), () -> roundTrips(pg, my));
    assertEquals(
        observe(PG, "SELECT count(*) FROM kept"), observe(MY, "SELECT count(*) FROM kept"));
    assertEquals(List.of(serial / 2 + ""), observe(PG, "SELECT count(*) FROM kept"));
  }

  @Test
  void oneDatabaseIsNotPrepared() throws Exception {
    assertReaches(List.of(4, 0, 1, 0), () -> roundTrips(pg));
    manager.begin();
    run(pg, insert("a"));
    manager.commit();
    assertFalse(relays.get(PG).takeRequests().toString().contains("PREPARE TRANSACTION"));
    assertEquals(List.of(serial + 1 + ""), observe(PG, "SELECT count(*) FROM kept"));
  }

  @Test
  void transactionWithoutWorkMakesNoCalls() throws Exception {
    assertEquals(List.of(0, 0, 0, 0), roundTrips());
  }

  @Test
  void promotedTransactionNeedsNoAgent() throws Exception {
    connect(options().localFirst(true).promotionTimeout(HANG));
    // The promotion replaces the tag.
    assertReaches(List.of(4, 4, 1, 0), () -> roundTrips(pg, my));
    assertReaches(List.of(List.of("AddBranch", "Commit"), 0), () -> callsOf(tx -> {
      run(pg, insert("r" + serial));
      tx.gtrid();
      run(my, insert("r" + serial++));
    }));
  }

  @Test
  void plannedCheckOfAPromotedBranchDetectsAReplacedTransaction() throws Exception {
    connect(options().localFirst(true).promotionTimeout(HANG));
    assertReaches(List.of(4, 4, 1, 0), () -> roundTrips(pg, my));
    manager.begin();
    write("a");
    try (Connection connection = pg.getConnection()) {
      ((Connection) connection.unwrap(PGConnection.class)).createStatement()
          .execute("ROLLBACK AND CHAIN");
    }
    assertThrows(HeuristicMixedException.class, manager::commit);
    assertTrue(relays.get(PG).takeRequests().toString().contains("EXECUTE assent_"));
    assertEquals(List.of(), observe(MY, "SELECT id FROM kept WHERE id = 'a'"));
  }

  @Test
  void olderLeaderEnlistsAtTheAgent() throws Exception {
    coordinator.actAsOlderLeader(true);
    assertReaches(List.of(List.of("Commit"), 1), () -> callsOf(tx -> write("r" + serial++)));
    coordinator.actAsOlderLeader(false);
    assertReaches(List.of(List.of("AddBranch", "Commit"), 0),
        () -> callsOf(tx -> write("r" + serial++)));
    assertEquals(List.of(serial + ""), observe(MY, "SELECT count(*) FROM kept"));
  }

  /** An odd sequence number marks such a gtrid. */
  private boolean mayUseOnePhase(DataSource... sources) throws Exception {
    manager.begin();
    for (DataSource source : sources) {
      run(source, insert("r" + serial++));
    }
    String gtrid = client.current().orElseThrow().gtrid();
    manager.commit();
    return Character.digit(gtrid.charAt(gtrid.length() - 1), 32) % 2 == 1;
  }

  @Test
  void transactionOnTwoDatabasesKeepsPresumedAbort() throws Exception {
    HikariDataSource single = pool(PG);
    single.setMaximumPoolSize(1); // Only a verified session gets such a gtrid.
    pg = new AssentDataSource(client, PG, single);
    assertReaches(List.of(true, false), () -> {
      mayUseOnePhase(pg);
      return List.of(mayUseOnePhase(pg, my), mayUseOnePhase(pg, my));
    });
  }

  @Test
  void unpredictedDatabaseTurnsOnePhaseIntoTwo() throws Exception {
    warmUp(pg);
    manager.begin();
    write("a");
    manager.commit();
    assertTrue(relays.get(PG).takeRequests().toString().contains("PREPARE TRANSACTION"));
    assertKept("a", "a");
  }

  @Test
  void pausedResourceDoesNotDelayATransactionThatSkipsIt() throws Exception {
    warmUp(pg, my);
    assentctl("pause", MY, "--reason", "a test");
    try {
      manager.setTransactionTimeout(30); // Another timeout, so that none was begun ahead.
      manager.begin();
      run(pg, insert("a"));
      manager.commit();
    } finally {
      assentctl("resume", MY);
    }
    assertKept("a", "");
  }

  @Test
  void sessionThatWasResetDoesNotVote() throws Exception {
    warmUp(pg, my);
    run(pg, "RESET ALL");
    manager.begin();
    write("a");
    manager.commit();
    run(my, "SET @assent_mark = NULL");
    manager.begin();
    write("b");
    assertFails(jakarta.transaction.RollbackException.class, "was reset", manager::commit);
    manager.begin();
    write("c");
    manager.commit();
    assertKept("ac", "ac");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void checkSurvivesTheLossOfItsPlan(boolean alone) throws Exception {
    DataSource[] sources = alone ? new DataSource[] {pg} : new DataSource[] {pg, my};
    warmUp(sources);
    assertEquals(List.of("1"),
        run(pg, "SELECT count(*) FROM pg_prepared_statements WHERE name LIKE 'assent%'"));
    for (String sql : List.of("DEALLOCATE ALL", "DISCARD ALL", "DEALLOCATE ALL", "DISCARD ALL")) {
      run(pg, sql);
      roundTrips(sources);
      roundTrips(sources);
    }
    assertEquals(List.of("8"), observe(PG, "SELECT count(*) FROM kept"));
  }

  @Test
  void threadsShareSmallPools() throws Exception {
    List<Future<Object>> workers = IntStream.range(0, 8).mapToObj(worker -> inThread(() -> {
      for (int i = 0; i < 20; i++) {
        manager.begin();
        write(worker + "-" + i);
        if (i % 4 == 0) {
          manager.rollback();
        } else {
          manager.commit();
        }
      }
      return null;
    })).toList();
    for (Future<Object> worker : workers) {
      worker.get();
    }
    Set<String> rows = Set.copyOf(observe(PG, "SELECT id FROM kept"));
    assertEquals(8 * 15, rows.size());
    assertEquals(rows, Set.copyOf(observe(MY, "SELECT id FROM kept")));
  }
}
