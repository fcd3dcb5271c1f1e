import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AbortedException;
import assent.Action;
import assent.AssentClient;
import assent.AssentDataSource;
import assent.ClientOptions;
import assent.HeuristicException;
import assent.InvalidRequestException;
import assent.JoinOptions;
import assent.TransactionOptions;
import com.zaxxer.hikari.HikariDataSource;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The test's client is a called service with pools of one connection. Its caller has no relay. */
final class HeldJoinTest extends Bank {
  private static final Logger LOG = Logger.getLogger("assent");
  /** There the agent may roll a branch back first, and the client then closes its session. */
  private static final boolean ON_MYSQL = System.getenv("ASSENT_TEST_MYSQL") != null;
  private static final TransactionOptions ONCE = TransactionOptions.DEFAULT.retryFor(Duration.ZERO);

  private final List<HikariDataSource> servicePools = new ArrayList<>();
  private final List<String> logged = new CopyOnWriteArrayList<>();
  private AssentClient caller;
  private int serial;

  @Override
  ClientOptions options() {
    return super.options().holdTimeout(Duration.ofHours(1));
  }

  @Override
  HikariDataSource pool(String resource) {
    HikariDataSource pool = super.pool(resource);
    pool.setMaximumPoolSize(1);
    servicePools.add(pool);
    return pool;
  }

  @BeforeEach
  void startCaller() {
    caller = closing(new AssentClient(
        options().coordinators(System.getenv("COORDINATOR")).agents(System.getenv("AGENT"))));
    Handler handler = new Handler() {
      @Override
      public void publish(LogRecord entry) {
        logged.add(entry.getLevel() + " " + entry.getMessage());
      }

      @Override
      public void flush() {}

      @Override
      public void close() {
        LOG.removeHandler(this);
      }
    };
    LOG.addHandler(handler);
    closing((AutoCloseable) handler::close);
  }

  private int borrowed() {
    return servicePools.stream().filter(HikariDataSource::isRunning).mapToInt(Bank::active).sum();
  }

  private void awaitLog(String pattern) throws Exception {
    waitUntil(pattern, () -> logged.stream().anyMatch(line -> line.matches(pattern)));
  }

  private void call(String context, Action<Exception> work) throws Exception {
    inThread(() -> {
      client.join(context, work);
      return null;
    }).get();
  }

  /** Returns the number of connections that the service held before the commit. */
  private int commit(Action<Exception> work) throws Exception {
    return caller.call(ONCE, tx -> {
      call(tx.context(), work);
      return borrowed();
    });
  }

  /** The calls to the coordinator, and the round trips to the agent and the database. */
  private List<Object> costOfAJoin(String resource) throws Exception {
    List.of(coordinator, agent, relays.get(resource)).forEach(Relay::takeRequests);
    commit(tx -> run(source(resource), insert("r" + serial++)));
    List<String> requests = relays.get(resource).takeRequests();
    if (ON_MYSQL && resource.equals(MY)) { // Each version of Connector/J adds other queries.
      requests = requests.stream()
          .filter(sql -> sql.matches("(?s).*(XA |INSERT|not the primary|assent_mark).*")).toList();
    }
    return List.of(coordinator.takeCalls(), agent.takeRequests().size(), requests.size());
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void steadyStateNeedsFiveCallsAndNoAgent(String resource) throws Exception {
    int roundTrips = 4; // BEGIN with the tag or XA START, the statement, PREPARE and COMMIT.
    if (ON_MYSQL && resource.equals(MY)) {
      roundTrips += 4; // XA END, the position, and two checks for the primary.
    }
    assertReaches(List.of(
        List.of("StartJoin", "AddBranch", "FinishJoin", "AwaitJoin", "ReportFinished"), 0,
        roundTrips), () -> costOfAJoin(resource));
    assertEquals(List.of(serial + ""), observe(resource, "SELECT count(*) FROM kept"));
  }

  @Test
  void sessionsOutliveCommits() throws Exception {
    for (String row : List.of("a", "b", "c")) {
      assertEquals(2, commit(tx -> write(row)));
      assertEquals(0, borrowed());
    }
    assertKept("abc", "abc");
    relays.values().forEach(database -> assertEquals(1, database.connections()));
    assertEquals(List.of(), agent.takeRequests());
  }

  @Test
  void sessionsOutliveRollbacks() throws Exception {
    for (int i = 0; i < 10; i++) { // The agent may roll back at the same time.
      assertThrows(ArithmeticException.class, () -> caller.run(tx -> {
        call(tx.context(), joined -> write("x"));
        throw new ArithmeticException();
      }));
      waitUntil("both sessions have rolled back", () -> borrowed() == 0);
    }
    assertKept("", "");
    assertEquals(1, relays.get(PG).connections());
    assertTrue(ON_MYSQL || relays.get(MY).connections() == 1);
    assertEquals(List.of(), logged);
  }

  @Test
  void olderLeaderLeavesTheBranchToTheAgentUntilItIsUpgraded() throws Exception {
    coordinator.actAsOlderLeader(true);
    assertEquals(0, commit(tx -> write("a")));
    assertKept("a", "a");
    assertReaches(List.of(List.of("StartJoin", "FinishJoin"), 1),
        () -> costOfAJoin(PG).subList(0, 2));
    coordinator.actAsOlderLeader(false);
    assertReaches(2, () -> commit(tx -> write("r" + serial++)));
  }

  @Test
  void maximumOfZeroTurnsHoldingOff() throws Exception {
    connect(options().heldSessionsMax(0));
    assertEquals(0, commit(tx -> write("a")));
    assertKept("a", "a");
    assertEquals(List.of(), agent.takeRequests());
  }

  @Test
  void limitCanSplitAJoin() throws Exception {
    connect(options().heldSessionsMax(1));
    for (String row : List.of("a", "b")) {
      assertEquals(1, commit(tx -> write(row)));
    }
    assertKept("ab", "ab");
  }

  @Test
  void connectionThatTheApplicationKeepsIsNotHeld() throws Exception {
    caller.run(ONCE, tx -> {
      String context = tx.context();
      inThread(() -> {
        try (Connection earlier = pg.getConnection()) {
          client.join(context, joined -> run(earlier, insert("a")));
          assertEquals(List.of(), run(earlier, "SELECT id FROM kept"));
        }
        Connection[] leftOpen = new Connection[1];
        client.join(context, joined -> {
          leftOpen[0] = pg.getConnection();
          run(leftOpen[0], insert("b"));
        });
        try (Connection later = leftOpen[0]) {
          return run(later, "SELECT id FROM kept");
        }
      }).get();
      assertEquals(0, borrowed());
    });
    assertKept("ab", "");
  }

  @Test
  void heldConnectionIsUnreachable() throws Exception {
    caller.run(ONCE, tx -> {
      Connection[] closed = new Connection[1];
      DatabaseMetaData[] metadata = new DatabaseMetaData[1];
      call(tx.context(), joined -> {
        try (Connection connection = pg.getConnection()) {
          run(connection, insert("a"));
          closed[0] = connection;
          metadata[0] = connection.getMetaData();
        }
      });
      relays.get(PG).takeRequests();
      inThread(() -> {
        assertThrows(SQLException.class, () -> run(closed[0], insert("b")));
        assertThrows(SQLException.class, closed[0]::getMetaData);
        assertThrows(SQLException.class, metadata[0]::getSchemas);
        assertFalse(closed[0].isValid(1));
        closed[0].close();
        return null;
      }).get();
      assertEquals(List.of(1, List.of()), List.of(borrowed(), relays.get(PG).takeRequests()));
    });
    assertKept("a", "");
  }

  @Test
  void waitingJoinsShareOneCoordinatorConnection() throws Exception {
    HikariDataSource large = pool(PG);
    large.setMaximumPoolSize(9); // With the next request, a full pool would release them.
    pg = new AssentDataSource(client, PG, large);
    caller.run(ONCE, tx -> {
      for (int i = 0; i < 8; i++) {
        call(tx.context(), joined -> run(pg, insert("" + serial++)));
      }
      assertEquals(8, borrowed());
      // That of gRPC, the shared one, and one for the other calls.
      assertTrue(coordinator.connections() <= 3, () -> coordinator.connections() + " connections");
    });
    assertKept("01234567", "");
  }

  @Test
  void nestedServiceHoldsItsOwnSession() throws Exception {
    assertEquals(2, commit(tx -> {
      run(pg, insert("a"));
      call(tx.context(), inner -> run(my, insert("a")));
    }));
    assertKept("a", "a");
  }

  @Test
  void requestThatWaitsForAnUnknownPoolReleasesTheSession() throws Exception {
    HikariDataSource hidden = pool(MY);
    my = new AssentDataSource(client, MY, (DataSource) Proxy.newProxyInstance(
        getClass().getClassLoader(), new Class<?>[] {DataSource.class},
        (self, method, arguments) -> method.getName().equals("hashCode") ? 0
            : method.invoke(hidden, arguments)));
    caller.run(ONCE, tx -> {
      call(tx.context(), joined -> run(my, insert("a")));
      call(tx.context(), joined -> run(my, insert("b")));
    });
    assertKept("", "ab");
  }

  @Test
  void lostReplyToFinishJoinKeepsTheSession() throws Exception {
    waitUntil("a direct connection is in use", () -> {
      commit(tx -> { });
      return coordinator.takeCalls().contains("FinishJoin");
    });
    coordinator.cutAfter("the result");
    caller.run(ONCE, tx -> {
      String context = tx.context();
      inThread(() -> client.join(context, new JoinOptions("", "key", ""), joined -> {
        write("a");
        return "the result";
      })).get();
      assertEquals(2, borrowed());
    });
    assertKept("a", "a");
  }

  @Test
  void joinThatCannotPrepareOneBranchRollsBackTheOther() throws Exception {
    Throwable error = assertThrows(ExecutionException.class, () -> commit(tx -> {
      write("a");
      run(pg, "NOTIFY jobs");
    }));
    assertInstanceOf(AbortedException.class, error.getCause());
    assertEquals(0, borrowed());
    assertEquals(2, commit(tx -> write("b")));
    assertKept("b", "b");
    assertTrue(ON_MYSQL || relays.get(MY).connections() == 1);
  }

  @Test
  void abortBeforeFinishJoinFreesTheSessionsAndTheirPlaces() throws Exception {
    connect(options().heldSessionsMax(2));
    Throwable error = assertThrows(ExecutionException.class, () -> commit(tx -> {
      write("a");
      assertThrows(ExecutionException.class, () -> call(tx.context(), inner -> {
        throw new ArithmeticException();
      }));
    }));
    assertInstanceOf(AbortedException.class, error.getCause());
    assertEquals(0, borrowed());
    assertEquals(2, commit(tx -> write("b")));
    assertKept("b", "b");
  }

  @Test
  void unknownResourceIsExplainedByTheAgents() throws Exception {
    AssentDataSource misspelt = new AssentDataSource(client, "bank_gp", pool(PG));
    Throwable error =
        assertThrows(ExecutionException.class, () -> commit(tx -> run(misspelt, "SELECT 1")));
    assertTrue(assertInstanceOf(InvalidRequestException.class, error.getCause().getCause())
        .getMessage().contains("no agent serves resource 'bank_gp'"), error::toString);
  }

  @Test
  void failedRollbackIsLogged() throws Exception {
    relays.get(PG).cutAfter("ROLLBACK PREPARED");
    assertThrows(ArithmeticException.class, () -> caller.run(tx -> {
      call(tx.context(), joined -> write("a"));
      throw new ArithmeticException();
    }));
    awaitLog("WARNING .* could not finish it, so an agent will");
    assertKept("", "");
  }

  @Test
  void failedCommitIsLoggedAndLeftToTheAgent() throws Exception {
    relays.get(PG).cutAfter("COMMIT PREPARED");
    commit(tx -> write("a"));
    awaitLog("WARNING .* could not finish it, so an agent will");
    assertKept("a", "a");
  }

  @Test
  void branchThatWasRolledBackByHandIsLogged() throws Exception {
    relays.get(PG).before("COMMIT PREPARED", () -> OutcomesTest.finishByHand("ROLLBACK"));
    String gtrid = assertThrows(HeuristicException.class, () -> commit(tx -> write("a"))).gtrid();
    awaitLog("SEVERE .* bank_pg: HEURISTIC_ROLLBACK.*");
    assentctl("forget", gtrid); // It would block the snapshots of other tests.
    assertKept("", "a");
  }
}
