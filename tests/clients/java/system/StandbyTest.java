import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AssentDataSource;
import com.zaxxer.hikari.HikariDataSource;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sessions vote for themselves while PostgreSQL waits for a synchronous standby. */
final class StandbyTest extends Bank {
  /** A ticket's evidence. In a request for a branch, "{}" replaces the number. */
  private static final Pattern OWN_VOTE = Pattern.compile("xid=\\d");
  private static Path wal;
  private static Process standby;
  private int serial;

  @BeforeAll
  static void requireStandby(@TempDir Path directory) throws Exception {
    wal = directory;
    observe(PG, "ALTER SYSTEM SET synchronous_standby_names = 'pg_receivewal'");
    observe(PG, "SELECT pg_reload_conf()");
    startStandby();
  }

  @AfterAll
  static void removeStandby() throws Exception {
    try {
      observe(PG, "ALTER SYSTEM RESET synchronous_standby_names");
      observe(PG, "SELECT pg_reload_conf()");
    } finally {
      stopStandby();
    }
  }

  private static void startStandby() throws Exception {
    standby = new ProcessBuilder("pg_receivewal", "--synchronous", "--no-loop", "-D",
        wal.toString(), "-d", System.getenv("POSTGRESQL_URL")).inheritIO().start();
    waitUntil("the standby is synchronous",
        () -> observe(PG, "SELECT sync_state FROM pg_stat_replication").contains("sync"));
  }

  private static void stopStandby() throws Exception {
    standby.destroyForcibly().waitFor();
    waitUntil("the standby is gone",
        () -> observe(PG, "SELECT 1 FROM pg_stat_replication").isEmpty());
  }

  /** The agents need some time to notice the standby. */
  private static void awaitCost(List<Object> expected, Callable<List<Object>> cost)
      throws Exception {
    waitUntil("a transaction costs " + expected, () -> cost.call().equals(expected));
  }

  /** The round trips to PostgreSQL, the calls to the leader and the agent, and the voter. */
  private List<Object> costOf(Callable<?> transaction) throws Exception {
    List.of(relays.get(PG), coordinator, agent).forEach(Relay::takeRequests);
    coordinator.takeReplies();
    transaction.call();
    List<String> sql = relays.get(PG).takeRequests();
    // Only an agent's vote makes the leader return evidence for a branch.
    boolean byAgent = coordinator.takeReplies().contains("xid={}");
    return List.of(sql.size(), sql.toString().contains("pg_current_wal_insert_lsn"),
        coordinator.takeCalls(), agent.takeRequests().size(), byAgent ? "agent" : "session");
  }

  private Object transfer() throws Exception {
    return client.run(tx -> write("r" + serial++));
  }

  private void awaitOwnVotes() throws Exception {
    awaitCost(List.of(4, true, List.of("AddBranch", "Commit"), 0, "session"),
        () -> costOf(this::transfer));
  }

  @Test
  void transactionNeedsNoAgent() throws Exception {
    awaitOwnVotes();
    assertEquals(List.of(serial + ""), observe(PG, "SELECT count(*) FROM kept"));
  }

  @Test
  void oneDatabaseIsPreparedWithoutAnotherCheck() throws Exception {
    awaitCost(List.of(4, true, List.of("Commit"), 0, "session"),
        () -> costOf(() -> client.run(tx -> run(pg, insert("r" + serial++)))));
  }

  @Test
  void promotedTransactionNeedsNoAgent() throws Exception {
    connect(options().localFirst(true).promotionTimeout(HANG));
    awaitCost(List.of(4, true, List.of("Commit"), 0, "session"), () -> costOf(this::transfer));
  }

  private void useOneSession(String queryMode) {
    HikariDataSource pool = pool(PG);
    pool.setMaximumPoolSize(1);
    pool.addDataSourceProperty("preferQueryMode", queryMode);
    pg = new AssentDataSource(client, PG, pool);
  }

  private boolean hasSentOwnVote() {
    return OWN_VOTE.matcher(coordinator.takeRequests().toString()).find();
  }

  @ParameterizedTest
  @ValueSource(strings = {"extended", "simple"})
  void cancelledWaitGivesNoOwnVote(String queryMode) throws Exception {
    useOneSession(queryMode);
    awaitOwnVotes();
    String cancel = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = "
        + "'SyncRep' AND pid = " + run(pg, "SELECT pg_backend_pid()").get(0);
    transfer();
    assertTrue(hasSentOwnVote());

    relays.get(PG).before("PREPARE TRANSACTION", StandbyTest::stopStandby);
    Future<Object> commit = inThread(this::transfer);
    try {
      waitUntil("PREPARE waits for the standby", () -> !observe(PG, cancel).isEmpty());
      waitUntil("PREPARE has returned", () -> coordinator.hasReceived("Commit"));
    } finally {
      startStandby();
    }
    commit.get();
    assertFalse(hasSentOwnVote());
    assertEquals(List.of(serial + ""), observe(PG, "SELECT count(*) FROM kept"));
    transfer();
    assertTrue(hasSentOwnVote());
  }

  @Test
  void sessionThatDoesNotWaitKeepsItsMark() throws Exception {
    useOneSession("extended");
    awaitOwnVotes();
    List<String> mark = run(pg, "SHOW assent.mark");
    run(pg, "SET synchronous_commit = local");
    for (int i = 0; i < 4; i++) {
      transfer();
      assertFalse(hasSentOwnVote());
    }
    run(pg, "RESET synchronous_commit");
    awaitOwnVotes();
    assertEquals(mark, run(pg, "SHOW assent.mark"));
  }
}
