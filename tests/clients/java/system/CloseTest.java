import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AbortedException;
import assent.InvalidRequestException;
import assent.LockRequest;
import assent.Timeouts;
import assent.TransactionOptions;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Transaction;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Closing a client that has open transactions. */
final class CloseTest extends Bank {
  private boolean refusesWork() {
    try {
      client.run(tx -> {});
      return false;
    } catch (InvalidRequestException closed) {
      return true;
    }
  }

  private Future<Object> startClosing() {
    return inThread(Executors.callable(client::close));
  }

  @Test
  void waitsForARunningTransaction() throws Exception {
    begin();
    run(pg, insert("a"));
    Future<Object> closed = startClosing();
    waitUntil("the client is closing", () -> inThread(this::refusesWork).get());
    run(my, insert("a"));
    assertFalse(closed.isDone());
    manager.commit();
    closed.get();
    assertKept("a", "a");
  }

  @Test
  void interruptDoesNotEndTheWait() throws Exception {
    begin();
    run(pg, insert("a"));
    Future<Boolean> stillInterrupted = inThread(() -> {
      Thread.currentThread().interrupt();
      client.close();
      return Thread.interrupted();
    });
    waitUntil("the client is closing", () -> inThread(this::refusesWork).get());
    run(my, insert("a"));
    manager.commit();
    assertTrue(stillInterrupted.get());
    assertKept("a", "a");
  }

  @Test
  void runningTransactionMayBeginOtherWork() throws Exception {
    begin();
    run(pg, insert("a"));
    Future<Object> closed = startClosing();
    waitUntil("the client is closing", () -> inThread(this::refusesWork).get());
    client.snapshot(List.of(MY), tx -> tx.execute(MY, "SELECT 1"));
    client.lock(LockRequest.exclusive("closing", HANG)).close();
    client.ask("SELECT 1", List.of(MY), "union", false, HANG);
    Transaction outer = manager.suspend();
    manager.begin();
    run(my, insert("b"));
    manager.commit();
    assertTrue(inThread(this::refusesWork).get());
    manager.resume(outer);
    run(my, insert("a"));
    manager.commit();
    closed.get();
    assertKept("a", "ab");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void doesNotWaitForItsOwnSuspendedBody(boolean inSnapshot) throws Exception {
    TransactionOptions options = TransactionOptions.DEFAULT.timeout(Duration.ofMinutes(10));
    assertFails(AbortedException.class, "closed", () -> client.run(options, tx -> {
      write("a");
      if (inSnapshot) {
        client.snapshot(List.of(MY), snapshot -> Executors.callable(client::close).call());
      } else {
        Transaction body = manager.suspend();
        client.close();
        manager.resume(body);
      }
    }));
    assertKept("", "");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void rollsBackUnfinishedTransactions(boolean sameThread) throws Exception {
    connect(new Timeouts(HANG, HANG, HANG, Duration.ofMillis(sameThread ? 600_000 : 50), HANG));
    begin();
    write("a");
    if (sameThread) {
      client.close();
    } else {
      startClosing().get();
    }
    assertFails(RollbackException.class, "closed", manager::commit);
    assertKept("", "");
  }
}
