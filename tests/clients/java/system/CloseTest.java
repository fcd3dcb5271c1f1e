import static org.junit.jupiter.api.Assertions.assertFalse;

import assent.InvalidRequestException;
import assent.Timeouts;
import jakarta.transaction.RollbackException;
import java.time.Duration;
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

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void rollsBackWhatDoesNotFinish(boolean sameThread) throws Exception {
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
