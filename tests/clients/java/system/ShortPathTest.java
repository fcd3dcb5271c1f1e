import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AssentDataSource;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

  /** Periodic checks and reports add to some transactions, so one must reach the counts. */
  private void assertReaches(List<Integer> counts, DataSource... sources) throws Exception {
    Set<List<Integer>> seen = new HashSet<>();
    for (int i = 0; i < 500 && !seen.contains(counts); i++) {
      seen.add(roundTrips(sources));
    }
    assertTrue(seen.contains(counts), seen::toString);
  }

  @Test
  void twoDatabasesNeedOneCallAndNoAgent() throws Exception {
    // BEGIN with the tag or XA START, the statement, PREPARE and COMMIT.
    assertReaches(List.of(4, 4, 1, 0), pg, my);
    assertEquals(
        observe(PG, "SELECT count(*) FROM kept"), observe(MY, "SELECT count(*) FROM kept"));
    assertEquals(List.of(serial / 2 + ""), observe(PG, "SELECT count(*) FROM kept"));
  }

  @Test
  void oneDatabaseIsNotPrepared() throws Exception {
    assertReaches(List.of(4, 0, 1, 0), pg);
    manager.begin();
    run(pg, insert("a"));
    manager.commit();
    assertFalse(relays.get(PG).takeRequests().toString().contains("PREPARE TRANSACTION"));
    assertEquals(List.of(serial + 1 + ""), observe(PG, "SELECT count(*) FROM kept"));
  }

  @Test
  void transactionWithoutWorkCallsNobody() throws Exception {
    assertEquals(List.of(0, 0, 0, 0), roundTrips());
  }

  @Test
  void unusedPredictionIsHarmless() throws Exception {
    warmUp(pg, my);
    relays.get(MY).takeRequests();
    manager.begin();
    run(pg, insert("a"));
    manager.commit();
    assertFalse(relays.get(MY).takeRequests().toString().contains("XA "));
    assertKept("a", "");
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
  void exhaustedPoolIsNotWaitedForAhead() throws Exception {
    HikariDataSource single = pool(MY);
    single.setMaximumPoolSize(1);
    single.setConnectionTimeout(Duration.ofHours(1).toMillis());
    my = new AssentDataSource(client, MY, single);
    warmUp(pg, my);
    try (Connection only = my.getConnection()) {
      manager.begin();
      run(pg, insert("a"));
      manager.commit();
      assertFalse(only.isClosed());
    }
    assertKept("a", "");
  }

  @Test
  void spareIsGivenUpForAnInnerTransaction() throws Exception {
    HikariDataSource single = pool(MY);
    single.setMaximumPoolSize(1);
    my = new AssentDataSource(client, MY, single);
    warmUp(pg, my);
    manager.begin();
    run(pg, insert("a"));
    assertEquals(1, single.getHikariPoolMXBean().getActiveConnections());
    jakarta.transaction.Transaction outer = manager.suspend();
    manager.begin();
    write("b");
    manager.commit();
    manager.resume(outer);
    run(my, insert("a"));
    manager.commit();
    assertKept("ab", "ab");
  }

  @Test
  void spareDoesNotHideWritesOfAnEarlierConnection() throws Exception {
    try (Connection earlier = my.getConnection()) {
      warmUp(pg, my);
      manager.begin();
      run(pg, insert("a"));
      run(earlier, insert("a"));
      assertEquals(List.of("a"), run(my, "SELECT id FROM kept"));
      manager.commit();
    }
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
