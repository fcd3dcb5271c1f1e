import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AssentClient;
import assent.ClientOptions;
import assent.TransactionOptions;
import assent.jakarta.AssentTransactionManager;
import org.junit.jupiter.api.Test;

/** W3C Trace Context, with a coordinator that exports spans. */
final class TraceTest extends Bank {
  private static String parent(int trace) {
    return "00-%032x-00f067aa0ba902b7-01".formatted(trace);
  }

  private static void assertChildOf(String parent, String child) {
    assertTrue(child.startsWith(parent.substring(0, 36)) && !child.equals(parent), child);
  }

  @Test
  void eachTransactionJoinsItsOwnTrace() {
    for (int i = 1; i < 5; i++) { // Later ones could use a direct connection, or begin ahead.
      assertChildOf(parent(i),
          client.call(TransactionOptions.DEFAULT.traceparent(parent(i)), tx -> tx.traceparent()));
    }
  }

  @Test
  void jtaTakesTheParentFromTheClient() throws Exception {
    manager = new AssentTransactionManager(closing(new AssentClient(
        new ClientOptions().coordinators(coordinator.address()).traceContext(() -> parent(7)))));
    manager.begin();
    assertChildOf(parent(7), client.current().orElseThrow().traceparent());
    manager.commit();
  }

  @Test
  void malformedParentIsIgnored() throws Exception {
    client.run(TransactionOptions.DEFAULT.traceparent("é\nx"), tx -> write("a"));
    assertKept("a", "a");
  }
}
