import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import assent.KeyInUseException;
import assent.Outcome;
import assent.TransactionOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A caller's own abandoned transaction holds its idempotency key. */
final class KeyTest extends Bank {
  private final String key = UUID.randomUUID().toString();
  /** The deadline is too late to release the key during a test. */
  private final TransactionOptions once =
      TransactionOptions.DEFAULT.key(key).timeout(Duration.ofHours(1)).retryFor(Duration.ZERO);

  /** The faults then affect only a direct connection, and the liveness stream stays open. */
  @BeforeEach
  void openConnections() throws Exception {
    warmUp(pg, my);
  }

  @Test
  void keyIsReleasedAfterALostRollback() throws Exception {
    CountDownLatch gaveUp = new CountDownLatch(1);
    assertThrows(ArithmeticException.class, () -> client.run(once, tx -> {
      coordinator.before(tx.gtrid(), () -> {
        gaveUp.await();
        throw new IOException("closes the connection");
      });
      throw new ArithmeticException();
    }));
    gaveUp.countDown();
    client.run(once.retryFor(HANG), tx -> write("a"));
    assertKept("a", "a");
  }

  /** The client can't distinguish its first Begin from another caller's, so it must not end it. */
  @Test
  void lostReplyToBeginKeepsTheKeyUntilThatTransactionEnds() throws Exception {
    coordinator.cutAfter(key);
    String holder =
        assertThrows(KeyInUseException.class, () -> client.run(once, tx -> write("a"))).gtrid();
    assertEquals(Outcome.UNKNOWN, client.resolve(holder, Duration.ZERO).outcome());
    assentctl("rollback", holder);
    client.run(once, tx -> write("b"));
    assertKept("b", "b");
  }
}
