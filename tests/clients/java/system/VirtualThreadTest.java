import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.FutureTask;
import javax.sql.DataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An interrupt closes the socket that a virtual thread is using. */
final class VirtualThreadTest extends Bank {
  @ParameterizedTest
  @CsvSource({"PREPARE TRANSACTION, false", "COMMIT PREPARED, false", "assent.run, true"})
  void interruptDoesNotStopTheCommit(String statement, boolean alone) throws Exception {
    warmUp(alone ? new DataSource[] {pg} : new DataSource[] {pg, my});
    run(pg, "DEALLOCATE ALL"); // The relay must see the text of the check.
    FutureTask<Boolean> work = new FutureTask<>(() -> {
      manager.begin();
      run(pg, insert("a"));
      if (!alone) {
        run(my, insert("a"));
      }
      relays.get(PG).before(statement, Thread.currentThread()::interrupt);
      manager.commit();
      return Thread.interrupted();
    });
    Thread.startVirtualThread(work);
    assertTrue(work.get());
    assertKept("a", alone ? "" : "a");
  }
}
