import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AbortedException;
import assent.AlreadyCommittedException;
import assent.AssentException;
import assent.InvalidRequestException;
import assent.LockRequest;
import assent.NamedLock;
import assent.Result;
import assent.Row;
import assent.Sql;
import assent.StatementException;
import assent.TransactionOptions;
import java.math.BigDecimal;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The parts of the plain API that the conformance suite does not cover. */
final class PlainApiTest extends Bank {
  private static final TransactionOptions ONCE = TransactionOptions.DEFAULT.retryFor(Duration.ZERO);
  private static final TransactionOptions SERIALIZABLE =
      TransactionOptions.DEFAULT.serializable(true).retryFor(HANG);

  @ParameterizedTest
  @CsvSource({"bank_pg, timestamp, bytea", "bank_my, datetime(6), blob"})
  void valuesSurviveARoundTrip(String resource, String timeType, String bytesType)
      throws Exception {
    observe(resource, "DROP TABLE IF EXISTS typed");
    observe(resource, "CREATE TABLE typed (a bigint, b decimal(40, 2), c text, d date, e "
        + timeType + ", f double precision, g int, h " + bytesType + ")");
    List<Object> values = Arrays.asList(Long.MIN_VALUE,
        new BigDecimal("12345678901234567890123456789.01"), "it's ? $1 \\ 😀",
        LocalDate.of(2024, 2, 29), LocalDateTime.of(2024, 2, 29, 23, 59, 0, 123_456_000), 0.1, null,
        new byte[] {0, -1});
    Row row = client.call(tx -> {
      tx.execute(resource, "INSERT INTO typed VALUES (?,?,?,?,?,?,?,?)", values.toArray());
      return tx.execute(resource, "SELECT * FROM typed WHERE '?' <> c /* ? */ LIMIT?", 1).one();
    });
    assertArrayEquals(values.toArray(), row.values().toArray());
  }

  @Test
  void postgresqlTypesAndOperatorsWork() {
    Instant now = Instant.parse("2024-02-29T12:00:00.5Z");
    UUID id = UUID.randomUUID();
    Row row = client.call(tx -> tx.execute(PG,
        "SELECT ?::timestamptz t, ?::uuid u, '{\"k\": 1}'::jsonb ?? ? has", now, id, "k").one());
    assertEquals(now, ((OffsetDateTime) row.get("t")).toInstant());
    assertEquals(List.of(id, true), List.of(row.get("u"), row.get("has")));
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void tryExecuteUndoesOneStatement(String resource) throws Exception {
    client.run(tx -> {
      tx.execute(resource, insert("a"));
      assertEquals("23", assertThrows(StatementException.class,
          () -> tx.tryExecute(resource, insert("a"))).details().sqlState().substring(0, 2));
      tx.executeLast(resource, List.of(Sql.of(insert("b"))));
    });
    assertEquals("ab", kept(resource));
  }

  @Test
  void longBatchesAndStreamsAreComplete() {
    AtomicLong sum = new AtomicLong();
    client.run(ONCE.resources(PG), tx -> {
      assertEquals(250, tx.executeBatch(PG, IntStream.range(0, 250)
          .mapToObj(i -> Sql.of("INSERT INTO kept VALUES (?, ?)", "r" + i, i).expect(1)).toList())
          .size());
      assertEquals(50_000, tx.stream(PG, Sql.of("SELECT n FROM kept, generate_series(1, 200)"),
          row -> sum.addAndGet(row.getLong("n"))).count());
    });
    assertEquals(200L * 250 * 249 / 2, sum.get());
  }

  @Test
  void oneResourceTakesOneKindOfBranch() throws Exception {
    assertFails(InvalidRequestException.class, "JDBC", () -> client.run(tx -> {
      run(pg, insert("a"));
      tx.execute(PG, insert("b"));
    }));
    assertFails(SQLException.class, "JDBC", () -> client.run(tx -> {
      tx.execute(PG, insert("a"));
      run(pg, insert("b"));
    }));
    assertKept("", "");
  }

  @Test
  void keyIsKeptEvenIfTheWorkWritesNothing() {
    TransactionOptions keyed = ONCE.key(UUID.randomUUID().toString()).dataSources(pg, my);
    Result first = client.run(keyed, tx -> {});
    assertEquals(first.gtrid(), assertThrows(AlreadyCommittedException.class,
        () -> client.run(keyed, tx -> write("a"))).gtrid());
  }

  @Test
  void jtaTakesPartInRunButCannotEndIt() throws Exception {
    assertFails(AbortedException.class, "marked for rollback", () -> client.run(tx -> {
      write("a");
      assertThrows(SecurityException.class, manager::commit);
      assertThrows(InvalidRequestException.class, () -> client.run(inner -> {}));
      manager.setRollbackOnly();
    }));
    assertKept("", "");
  }

  @Test
  void serializableTransactionsPreventWriteSkew() throws Exception {
    CountDownLatch bothHaveRead = new CountDownLatch(2);
    List<Future<Result>> writers = Stream.of(pg, my).map(target -> inThread(() ->
        client.run(SERIALIZABLE, tx -> {
          int rows = run(pg, "SELECT id FROM kept").size() + run(my, "SELECT id FROM kept").size();
          bothHaveRead.countDown();
          bothHaveRead.await();
          if (rows == 0) {
            run(target, insert("a"));
          }
        }))).toList();
    for (Future<Result> writer : writers) {
      assertTrue(writer.get().committed());
    }
    assertEquals("a", kept(PG) + kept(MY));
  }

  @Test
  void serializableBranchRefusesAnUntrackedRead() {
    assertFails(SQLException.class, "not serializable", () -> client.run(SERIALIZABLE,
        tx -> run(pg, insert("a") + " ON CONFLICT DO NOTHING")));
  }

  @Test
  void snapshotSeesEarlierCommitsOnly() throws Exception {
    client.run(tx -> write("a"));
    String count = "SELECT count(*) AS n FROM kept";
    assertEquals(List.of(1L, 1L), client.snapshot(List.of(PG, MY), snapshot -> {
      long first = snapshot.execute(PG, count).one().getLong("n");
      inThread(() -> client.run(tx -> write("b"))).get();
      return List.of(first, snapshot.execute(MY, count).one().getLong("n"));
    }));
    assertFails(SQLException.class, "snapshot",
        () -> client.snapshot(List.of(PG), snapshot -> run(pg, count)));
  }

  @Test
  void interruptEndsAWaitForALock() throws Exception {
    try (NamedLock held = client.lock(LockRequest.exclusive("java", Duration.ZERO))) {
      Thread.currentThread().interrupt();
      assertFails(AssentException.class, "interrupted", () -> client.run(
          tx -> tx.lock(LockRequest.exclusive("java", Duration.ofHours(1)))));
      assertTrue(Thread.interrupted());
      assertTrue(held.held());
    }
  }
}
