package assent.internal.transaction;

import assent.AssentClient;
import assent.ClientOptions;
import assent.Timeouts;
import assent.TransactionOptions;
import assent.internal.transport.Deadlines;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A transaction without work needs no server. */
final class AdmissionTest {
  /** System.exit in afterCompletion waits like this for a shutdown hook. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void closeGivesUpOnACallbackThatWaitsForIt(boolean hasGtrid) {
    Duration brief = Duration.ofMillis(1);
    AssentClient client = new AssentClient(new ClientOptions().coordinators("unused.invalid:1")
        .agents("unused.invalid:1").timeouts(new Timeouts(brief, brief, brief, brief, brief)));
    RootUnit unit = client.newUnit(TransactionOptions.DEFAULT);
    unit.beginForJta();
    unit.callbacks().add(new Callbacks.Callback(() -> {}, phase -> {
      if (hasGtrid) {
        unit.state.deadline = Deadlines.after(brief);
        unit.state.gtrid = "g";
      }
      CompletableFuture.runAsync(client::close).join();
    }), false);
    unit.finish();
  }
}
