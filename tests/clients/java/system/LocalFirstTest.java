import static jakarta.transaction.Status.STATUS_COMMITTED;
import static jakarta.transaction.Status.STATUS_ROLLEDBACK;
import static jakarta.transaction.Status.STATUS_UNKNOWN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AbortedException;
import assent.AlreadyCommittedException;
import assent.AssentDataSource;
import assent.ClientOptions;
import assent.InvalidRequestException;
import assent.LockRequest;
import assent.OutcomeUnknownException;
import assent.Result;
import assent.TransactionOptions;
import com.zaxxer.hikari.HikariDataSource;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Status;
import jakarta.transaction.SystemException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** ClientOptions.localFirst and ClientOptions.testMode. */
final class LocalFirstTest extends Bank {
  private static final TransactionOptions ONCE = TransactionOptions.DEFAULT.retryFor(Duration.ZERO);

  @Override
  ClientOptions options() {
    return super.options().localFirst(true).promotionTimeout(HANG);
  }

  private void stopAssent() throws Exception {
    coordinator.close();
    agent.close();
    connect(options().promotionTimeout(Duration.ofMillis(200)));
  }

  private static String other(String resource) {
    return resource.equals(PG) ? MY : PG;
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void oneDatabaseNeedsNoServer(String resource) throws Exception {
    stopAssent();
    begin();
    run(source(resource), insert("a"));
    manager.commit();
    begin();
    run(source(resource), insert("b"));
    manager.rollback();
    Result result = client.run(tx -> run(source(resource), insert("c")));
    assertEquals("", result.gtrid());
    assertEquals(List.of(STATUS_COMMITTED, STATUS_ROLLEDBACK), completions);
    assertEquals("ac", kept(resource));
  }

  @Test
  void postgresqlReceivesOnlyTheStatementsAndCommit() throws Exception {
    HikariDataSource pool = pool(PG);
    pool.setMaximumPoolSize(1);
    AssentDataSource source = new AssentDataSource(client, PG, pool);
    begin();
    try (Connection connection = source.getConnection()) {
      relays.get(PG).takeRequests(); // Those of the pool.
      assertNull(run(connection, "SELECT txid_current_if_assigned()").get(0));
      run(connection, insert("a"));
    }
    manager.commit();
    List<String> requests = relays.get(PG).takeRequests();
    assertEquals(3, requests.size(), requests::toString);
    assertTrue(requests.get(0).contains("BEGIN") && requests.get(2).contains("COMMIT"));
  }

  @Test
  @DisabledIfEnvironmentVariable(named = "ASSENT_TEST_MYSQL", matches = ".*",
      disabledReason = "MySQL has no compound statements outside routines")
  void mariadbCommitsInOneRoundTrip() throws Exception {
    HikariDataSource pool = pool(MY);
    pool.setMaximumPoolSize(1);
    begin();
    run(new AssentDataSource(client, MY, pool), insert("a"));
    relays.get(MY).takeRequests();
    manager.commit();
    assertEquals(1,
        relays.get(MY).takeRequests().stream().filter(sql -> sql.contains("XA ")).count());
    assertKept("", "a");
  }

  @Test
  void aDeadlockOnTheDriversConnectionIsAnAbort() throws Exception {
    observe(MY, insert("a") + ", ('b')");
    begin();
    try (Connection connection = my.getConnection(); Connection rival = direct(MY)) {
      run(connection, "UPDATE kept SET n = 1 WHERE id = 'a'");
      rival.setAutoCommit(false);
      run(rival, insert("c") + ", ('d'), ('e')"); // InnoDB rolls back the smaller transaction.
      run(rival, "UPDATE kept SET n = 2 WHERE id = 'b'");
      Future<?> waiter = inThread(() -> run(rival, "UPDATE kept SET n = 2 WHERE id = 'a'"));
      Connection raw = connection.unwrap(rival.getClass());
      assertThrows(SQLException.class, () -> run(raw, "UPDATE kept SET n = 1 WHERE id = 'b'"));
      waiter.get();
      rival.rollback();
    }
    assertThrows(RollbackException.class, manager::commit);
    assertEquals(List.of("0"), observe(MY, "SELECT count(n) FROM kept"));
  }

  @Test
  void notifyAndTemporaryTablesWorkAfterAnyHistory() throws Exception {
    warmUp(pg, my);
    for (int i = 0; i < 2; i++) {
      client.run(ONCE, tx -> {
        run(pg, insert("warm"));
        run(pg, "CREATE TEMPORARY TABLE scratch (n int) ON COMMIT DROP; NOTIFY jobs");
        run(pg, "DELETE FROM kept");
      });
    }
    assertKept("", "");
  }

  /** Later rounds vote for themselves. */
  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void aSecondDatabasePromotes(String first) throws Exception {
    for (String row : List.of("a", "b", "c", "d", "e")) {
      begin();
      run(source(first), insert(row));
      run(source(other(first)), insert(row));
      if (row.equals("a") || row.equals("d")) {
        manager.rollback();
      } else {
        manager.commit();
      }
    }
    assertKept("bce", "bce");
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void promotionSurvivesARollbackToAnEarlierSavepoint(String first) throws Exception {
    for (String row : List.of("a", "b", "c")) {
      client.run(ONCE, tx -> {
        try (Connection connection = source(first).getConnection()) {
          run(connection, insert(row));
          Savepoint savepoint = connection.setSavepoint();
          run(connection, insert("undone"));
          run(source(other(first)), insert(row));
          connection.rollback(savepoint);
        }
      });
      warmUpWithoutRows();
    }
    assertKept("abc", "abc");
  }

  private void warmUpWithoutRows() throws Exception {
    client.run(ONCE, tx -> {
      for (AssentDataSource source : List.of(pg, my)) {
        run(source, "UPDATE kept SET n = coalesce(n, 0) + 1");
      }
    });
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void passingTheContextPromotes(String first) throws Exception {
    for (String row : List.of("a", "b")) {
      begin();
      run(source(first), insert(row));
      String context = client.current().orElseThrow().context();
      inThread(() -> {
        client.join(context, tx -> run(source(other(first)), insert(row)));
        return null;
      }).get();
      if (row.equals("a")) {
        manager.commit();
      } else {
        manager.rollback();
      }
    }
    assertKept("a", "a");
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void theAgentFinishesAPromotedBranch(String first) throws Exception {
    begin();
    run(source(first), insert("a"));
    run(source(other(first)), insert("a"));
    relays.get(first).before(first.equals(PG) ? "COMMIT PREPARED" : "XA COMMIT",
        relays.get(first)::disconnect);
    manager.commit();
    assertKept("a", "a");
  }

  @Test
  void aLockOrAnAgentPromotes() throws Exception {
    Result locked = client.run(ONCE, tx -> {
      run(pg, insert("a"));
      tx.lock(LockRequest.exclusive("local-first", HANG));
    });
    assertFalse(locked.gtrid().isEmpty());
    client.run(ONCE, tx -> {
      run(pg, insert("b"));
      tx.execute(MY, insert("b"));
    });
    assertKept("ab", "b");
  }

  @Test
  void aKeyStillBeginsAtTheCoordinator() throws Exception {
    TransactionOptions keyed = ONCE.key(UUID.randomUUID().toString());
    client.run(keyed, tx -> run(pg, insert("a")));
    assertThrows(AlreadyCommittedException.class,
        () -> client.run(keyed, tx -> run(pg, insert("b"))));
    assertKept("a", "");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aReadOnlyConnectionIsNotPrepared(boolean readsFirst) throws Exception {
    client.run(ONCE, tx -> {
      if (!readsFirst) {
        run(my, insert("a"));
      }
      try (Connection connection = pg.getConnection()) {
        connection.setReadOnly(true);
        run(connection, "SELECT * FROM kept");
      }
      run(my, insert("b"));
    });
    assertTrue(relays.get(PG).takeRequests().stream().noneMatch(sql -> sql.contains("PREPARE")));
    assertKept("", readsFirst ? "b" : "ab");
  }

  @Test
  void aWriterIsPromotedEvenIfItAskedForReadOnly() throws Exception {
    HikariDataSource pool = pool(PG);
    pool.setReadOnly(true);
    pool.addDataSourceProperty("readOnlyMode", "ignore");
    AssentDataSource hinted = new AssentDataSource(client, PG, pool);
    client.run(ONCE, tx -> {
      run(my, insert("a"));
      run(hinted, insert("a"));
    });
    assertTrue(relays.get(PG).takeRequests().stream().anyMatch(sql -> sql.contains("PREPARE")));
    assertKept("a", "a");
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void aFailedPromotionKeepsNothingEvenIfItIsCaught(String first) throws Exception {
    stopAssent();
    begin();
    run(source(first), insert("a"));
    assertThrows(SQLTransientConnectionException.class,
        () -> run(source(other(first)), insert("a")));
    assertThrows(RollbackException.class, manager::commit);
    assertKept("", "");
  }

  @Test
  @DisabledIfEnvironmentVariable(named = "ASSENT_TEST_MYSQL", matches = ".*",
      disabledReason = "the tests' MySQL user can't grant privileges")
  void aMissingGrantForThePromotionHasARemedy() throws Exception {
    observe(MY, "CREATE USER IF NOT EXISTS narrow@'127.0.0.1', narrow@localhost");
    observe(MY, "GRANT ALL ON kept TO narrow@'127.0.0.1', narrow@localhost");
    HikariDataSource pool = pool(MY);
    pool.setUsername("narrow");
    AssentDataSource narrow = new AssentDataSource(client, MY, pool);
    assertFails(SQLException.class, "INSERT on the table assent_names",
        () -> client.run(tx -> {
          run(narrow, insert("a"));
          run(pg, insert("a"));
        }));
    assertKept("", "");
  }

  @Test
  void duringAnOutageOnlyOnePromotionWaits() throws Exception {
    CountDownLatch probing = new CountDownLatch(1);
    CountDownLatch over = new CountDownLatch(1);
    connect(options().promotionTimeout(Duration.ofSeconds(1)));
    coordinator.loseReplies(true);
    assertThrows(AbortedException.class, () -> client.run(ONCE, tx -> tx.gtrid()));
    Future<?> prober = inThread(() -> {
      while (over.getCount() > 0) {
        probing.countDown();
        assertThrows(AbortedException.class, () -> client.run(ONCE, tx -> tx.gtrid()));
      }
      return null;
    });
    probing.await();
    waitUntil("a promotion is refused without a call", () -> assertThrows(AbortedException.class,
        () -> client.run(ONCE, tx -> tx.gtrid())).getMessage().contains("the last attempt"));
    over.countDown();
    prober.get();
    coordinator.loseReplies(false);
    coordinator.disconnect();
    client.run(TransactionOptions.DEFAULT.retryFor(HANG), tx -> write("a"));
    assertKept("a", "a");
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void aLostReplyToCommitIsNotAnAbort(String resource) throws Exception {
    begin();
    run(source(resource), insert("a"));
    relays.get(resource).cutAfter("COMMIT");
    Throwable cause = assertThrows(SystemException.class, manager::commit).getCause();
    assertInstanceOf(SQLException.class,
        assertInstanceOf(OutcomeUnknownException.class, cause).getCause());
    assertEquals(List.of(STATUS_UNKNOWN), completions);
    assertEquals("a", kept(resource));
  }

  @Test
  void aRejectedCommitIsAnAbort() throws Exception {
    AbortedException error = assertThrows(AbortedException.class, () -> client.run(tx -> run(pg,
        "CREATE TEMPORARY TABLE twice (n int UNIQUE DEFERRABLE INITIALLY DEFERRED); "
            + "INSERT INTO twice VALUES (1), (1); " + insert("a"))));
    assertEquals("23505", error.abort().sqlState());
    assertKept("", "");
  }

  @Test
  void aFailureOnTheDriversConnectionPreventsTheCommit() throws Exception {
    begin();
    try (Connection connection = pg.getConnection()) {
      run(connection, insert("a"));
      Connection raw = connection.unwrap(org.postgresql.jdbc.PgConnection.class);
      assertThrows(SQLException.class, () -> run(raw, "SELECT 1 / 0"));
    }
    assertThrows(RollbackException.class, manager::commit);
    assertKept("", "");
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void anExplicitTimeoutApplies(String resource) throws Exception {
    for (int seconds = 1; !beginAndInsertWithin(seconds, resource); seconds *= 2) {
      assertThrows(RollbackException.class, manager::commit);
    }
    waitUntil("it has expired", () -> manager.getStatus() == Status.STATUS_MARKED_ROLLBACK);
    assertEquals("", kept(resource));
    assertThrows(RollbackException.class, manager::commit);
  }

  /** False if the timeout came first, as it may on a busy machine. */
  private boolean beginAndInsertWithin(int seconds, String resource) throws Exception {
    manager.setTransactionTimeout(seconds);
    manager.begin();
    try {
      run(source(resource), insert("a"));
      return true;
    } catch (SQLException e) {
      if (manager.getStatus() != Status.STATUS_MARKED_ROLLBACK) {
        throw e;
      }
      return false;
    }
  }

  @Test
  void theTestModeNeedsNoServer() throws Exception {
    stopAssent();
    connect(options().testMode(true));
    client.run(ONCE, tx -> {
      write("a");
      inThread(() -> {
        client.join(tx.context(), joined -> write("b"));
        return null;
      }).get();
    });
    begin();
    client.run(tx -> write("c"));
    manager.rollback();
    assertFails(InvalidRequestException.class, "test mode",
        () -> client.run(tx -> tx.execute(PG, insert("d"))));
    assertFails(InvalidRequestException.class, "test mode",
        () -> client.lock(LockRequest.exclusive("name", HANG)));
    assertKept("ab", "ab");
  }
}
