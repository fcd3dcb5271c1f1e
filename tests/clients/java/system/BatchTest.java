import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AbortedException;
import assent.AlreadyCommittedException;
import assent.BatchResult;
import assent.BatchStatement;
import assent.CommitProtocol;
import assent.InvalidRequestException;
import assent.OutcomeUnknownException;
import assent.Sql;
import assent.TransactionOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** Whole transactions in one call. */
final class BatchTest extends Bank {
  private static List<BatchStatement> inserts(String row) {
    Sql sql = Sql.of("INSERT INTO kept (id) VALUES (?)", row).expect(1);
    return new ArrayList<>(List.of(new BatchStatement(PG, sql), new BatchStatement(MY, sql)));
  }

  @Test
  void commitsWithoutCallingAnAgent() throws Exception {
    List<BatchStatement> statements = inserts("a");
    statements.add(new BatchStatement(PG, Sql.of("SHOW transaction_isolation")));
    BatchResult done = client.batch(TransactionOptions.DEFAULT.serializable(true), statements);
    assertTrue(done.result().committed());
    assertEquals(1, done.rows().get(1).count());
    assertEquals(List.of("serializable"), done.rows().get(2).one().values());
    assertEquals(List.of(), agent.takeRequests());
    assertKept("a", "a");
  }

  @Test
  void deprecatedProtocolStillCommits() throws Exception {
    client.run(TransactionOptions.DEFAULT.protocol(CommitProtocol.PARALLEL),
        tx -> inserts("a").forEach(one -> tx.execute(one.resource(), one.sql())));
    assertKept("a", "a");
  }

  @Test
  void mistakesKeepNothing() throws Exception {
    List<BatchStatement> statements = inserts("a");
    statements.add(new BatchStatement(MY, Sql.of("SELECT 1").expect(0)));
    assertFails(AbortedException.class, "statement 3", () -> client.batch(statements));
    statements.set(2, new BatchStatement("absent", Sql.of("SELECT ?", 1)));
    assertFails(InvalidRequestException.class, "absent", () -> client.batch(statements));
    assertFails(InvalidRequestException.class, "0 entries", () -> client.batch(List.of()));
    assertFails(InvalidRequestException.class, "bytes",
        () -> client.batch(inserts("a".repeat(1 << 20))));
    assertFails(InvalidRequestException.class, "already in",
        () -> client.run(tx -> client.batch(inserts("a"))));
    assertKept("", "");
  }

  /** Its first attempt commits, and the reply is lost. */
  private Throwable afterLostReply(TransactionOptions options) throws Exception {
    client.batch(inserts("a"));
    coordinator.before("lost", () -> coordinator.loseReplies(true));
    Future<BatchResult> batch = inThread(() -> client.batch(options, inserts("lost")));
    waitUntil("it has committed", () -> observe(PG, "SELECT id FROM kept").size() == 2);
    coordinator.disconnect();
    coordinator.loseReplies(false);
    return assertThrows(ExecutionException.class, batch::get).getCause();
  }

  @Test
  void lostReplyIsUnknownWithoutAKey() throws Exception {
    assertInstanceOf(OutcomeUnknownException.class, afterLostReply(TransactionOptions.DEFAULT));
    assertKept("alost", "alost");
  }

  @Test
  void lostReplyIsResolvedByAKey() throws Exception {
    assertInstanceOf(AlreadyCommittedException.class,
        afterLostReply(TransactionOptions.DEFAULT.key(UUID.randomUUID().toString())));
    assertKept("alost", "alost");
  }
}
