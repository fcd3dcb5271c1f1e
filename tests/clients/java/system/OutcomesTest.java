import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AbortedException;
import assent.HeuristicException;
import assent.Outcome;
import assent.OutcomeUnknownException;
import assent.Timeouts;
import assent.TransactionOptions;
import assent.jakarta.AssentTransactionManager;
import jakarta.transaction.HeuristicMixedException;
import jakarta.transaction.HeuristicRollbackException;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Status;
import jakarta.transaction.SystemException;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The outcomes that JTA reports when replies are lost, or an operator interferes. */
final class OutcomesTest extends Bank {
  private static final Duration BRIEF = Duration.ofSeconds(3);

  static void finishByHand(String verb) throws SQLException {
    for (String gid : observe(PG, "SELECT gid FROM pg_prepared_xacts WHERE gid LIKE 'assent:%'")) {
      observe(PG, verb + " PREPARED '" + gid + "'");
    }
  }

  /** An unresolved heuristic outcome would block the snapshots of other tests. */
  private static void forget(Exception error) throws Exception {
    assentctl("forget", ((HeuristicException) error.getCause()).gtrid());
  }

  private String commitWithUnknownOutcome() {
    SystemException error = assertThrows(SystemException.class, manager::commit);
    assertEquals(List.of(Status.STATUS_UNKNOWN), completions);
    return assertInstanceOf(OutcomeUnknownException.class, error.getCause()).gtrid();
  }

  @Test
  void lostReplyIsUnknownAndTheAgentsCommit() throws Exception {
    connect(new Timeouts(HANG, HANG, HANG, BRIEF, BRIEF));
    begin();
    write("a");
    coordinator.loseReplies(true);
    String gtrid;
    try (Connection tied = my.getConnection()) {
      gtrid = commitWithUnknownOutcome();
      assertTrue(tied.isClosed());
    }
    assertKept("a", "a");
    coordinator.loseReplies(false);
    assertEquals(Outcome.COMMITTED, client.resolve(gtrid, HANG).outcome());
    manager.begin(); // The pool has replaced the session that held MariaDB's branch.
    write("b");
    manager.rollback();
  }

  @Test
  void coordinatorThatIsDownAtCommitIsUnknownToo() throws Exception {
    connect(new Timeouts(HANG, HANG, HANG, Duration.ofMillis(200), BRIEF));
    begin();
    write("a");
    coordinator.close();
    commitWithUnknownOutcome();
    assertKept("", "");
  }

  @Test
  void unknownOutcomeIsNotRetried() throws Exception {
    connect(new Timeouts(HANG, HANG, HANG, BRIEF, BRIEF));
    AtomicInteger attempts = new AtomicInteger();
    assertThrows(OutcomeUnknownException.class, () -> client.run(tx -> {
      write("a" + attempts.incrementAndGet());
      coordinator.loseReplies(true);
    }));
    assertKept("a1", "a1");
  }

  @Test
  void coordinatorThatIsDownAtFirstUseFailsTheStatement() throws Exception {
    connect(new Timeouts(HANG, Duration.ofMillis(200), HANG, HANG, HANG));
    coordinator.close();
    begin();
    assertFails(SQLException.class, coordinator.address(), () -> run(pg, insert("a")));
    assertThrows(SQLException.class, () -> run(my, insert("a")));
    assertThrows(RollbackException.class, manager::commit);
    assertEquals(List.of(Status.STATUS_ROLLEDBACK), completions);
    assertKept("", "");
  }

  @ParameterizedTest
  @CsvSource({"bank_pg, PREPARE TRANSACTION", "bank_my, XA PREPARE"})
  void lostReplyToPrepareAborts(String resource, String statement) throws Exception {
    warmUp(pg, my);
    begin();
    write("a");
    relays.get(resource).cutAfter(statement);
    assertThrows(RollbackException.class, manager::commit);
    assertKept("", "");
  }

  @ParameterizedTest
  @CsvSource({"bank_pg, COMMIT PREPARED", "bank_my, XA COMMIT"})
  void connectionLostAfterTheDecisionCommits(String resource, String statement) throws Exception {
    begin();
    write("a");
    relays.get(resource).before(statement, () -> {
      throw new IOException("closes the connection");
    });
    manager.commit();
    assertEquals(List.of(Status.STATUS_COMMITTED), completions);
    assertKept("a", "a");
  }

  @Test
  void branchRolledBackByHandIsMixed() throws Exception {
    begin();
    write("a");
    relays.get(PG).before("COMMIT PREPARED", () -> finishByHand("ROLLBACK"));
    forget(assertFails(HeuristicMixedException.class, "bank_pg: HEURISTIC_ROLLBACK",
        manager::commit));
    assertEquals(List.of(Status.STATUS_UNKNOWN), completions);
    assertKept("", "a");
  }

  @Test
  void allBranchesRolledBackByHandIsAHeuristicRollback() throws Exception {
    manager = new AssentTransactionManager(client, TransactionOptions.DEFAULT);
    begin();
    run(pg, insert("a"));
    relays.get(PG).before("COMMIT PREPARED", () -> finishByHand("ROLLBACK"));
    forget(assertThrows(HeuristicRollbackException.class, manager::commit));
    assertKept("", "");
  }

  @Test
  void branchCommittedByHandIsCommitted() throws Exception {
    begin();
    write("a");
    relays.get(PG).before("COMMIT PREPARED", () -> finishByHand("COMMIT"));
    manager.commit();
    assertKept("a", "a");
  }

  @Test
  void lostReplyToOnePhaseCommitIsResolvedByTheDatabase() throws Exception {
    warmUp(pg);
    begin();
    run(pg, insert("a"));
    relays.get(PG).cutAfter("synchronous_commit");
    manager.commit();
    begin();
    run(pg, insert("b")); // On a new session, which an agent verifies.
    manager.commit();
    begin();
    run(pg, insert("c"));
    relays.get(PG).before("synchronous_commit", () -> {
      throw new IOException("closes the connection");
    });
    assertThrows(RollbackException.class, manager::commit);
    assertKept("ab", "");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void deferredConstraintRollsBack(boolean onePhase) throws Exception {
    observe(PG, "CREATE TABLE IF NOT EXISTS deferred (n int UNIQUE INITIALLY DEFERRED)");
    manager = new AssentTransactionManager(client, TransactionOptions.DEFAULT.onePhase(onePhase));
    warmUp(pg);
    begin();
    run(pg, insert("a"));
    run(pg, "INSERT INTO deferred VALUES (1), (1)");
    RollbackException error = assertFails(RollbackException.class, "duplicate", manager::commit);
    assertEquals("23505", ((AbortedException) error.getCause()).abort().sqlState());
    assertKept("", "");
  }

  @Test
  void interruptDoesNotStopTheCommit() throws Exception {
    begin();
    write("a");
    Thread.currentThread().interrupt();
    manager.commit();
    assertTrue(Thread.interrupted());
    assertKept("a", "a");
  }

  @Test
  void timeoutFreesTheLocksOfAStuckThread() throws Exception {
    warmUp(pg, my);
    manager.setTransactionTimeout(5);
    begin();
    try (Connection held = pg.getConnection()) {
      write("a");
      assertKept("", "");
      assertEquals(Status.STATUS_MARKED_ROLLBACK, manager.getStatus());
      assertThrows(SQLException.class, () -> run(held, insert("b")));
      // The message depends on how far the background rollback has progressed.
      assertEquals("25000",
          assertFails(SQLException.class, " time", () -> run(my, insert("b"))).getSQLState());
      assertFails(RollbackException.class, "timeout", manager::commit);
    }
    assertEquals(List.of(Status.STATUS_ROLLEDBACK), completions);
    assertKept("", "");
  }

  @ParameterizedTest
  @CsvSource({"bank_pg, SELECT pg_sleep(1000)", "bank_my, SELECT 1 FROM kept WHERE SLEEP(1000)"})
  void timeoutCancelsARunningStatement(String resource, String sql) throws Exception {
    warmUp(pg, my);
    manager.setTransactionTimeout(3);
    begin();
    assertThrows(SQLException.class, () -> {
      write("a");
      run(source(resource), sql);
    });
    assertThrows(RollbackException.class, manager::commit);
    assertKept("", "");
  }
}
