import assent.AssentClient;
import assent.AssentException;
import assent.ClientOptions;
import assent.TransactionOptions;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * One client for test_java_certificates.py, with the TLS files of the environment. It answers each
 * command with a line. "reconnect" commits on new connections, including a direct one, and
 * "warnings" lists those since the last such command.
 */
final class LongLivedClient {
  private static final TransactionOptions ONCE = TransactionOptions.DEFAULT.retryFor(Duration.ZERO);
  private static final int DIRECT_CALLS = 10; // More than the round trips of a handshake.

  private LongLivedClient() {}

  public static void main(String[] arguments) throws Exception {
    List<String> warnings = new CopyOnWriteArrayList<>();
    Logger log = Logger.getLogger("assent");
    log.setFilter(entry -> entry.getLevel() == Level.WARNING && !warnings.add(entry.getMessage()));
    ClientOptions usual = new ClientOptions();
    try (Relay coordinator = new Relay(usual.coordinators());
        Relay agent = new Relay(usual.agents());
        AssentClient client = new AssentClient(new ClientOptions().tls(usual.tls())
            .agentTls(usual.tls()).coordinators(coordinator.address()).agents(agent.address()))) {
      BufferedReader commands =
          new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      for (String command; (command = commands.readLine()) != null;) {
        if (command.equals("warnings")) {
          System.out.println(String.join("\t", warnings));
          warnings.clear();
          continue;
        }
        coordinator.disconnect();
        agent.disconnect();
        coordinator.resetDirectRoundTrips();
        System.out.println(repeat(() -> client.run(ONCE, tx -> tx.execute("bank_pg",
            "INSERT INTO entries VALUES (?)", tx.gtrid())).committed()
            && coordinator.directRoundTrips() > DIRECT_CALLS));
      }
    }
  }

  /** "committed" once the attempt succeeds, or else the last problem. */
  private static String repeat(Callable<Boolean> attempt) throws Exception {
    String problem = "";
    long giveUp = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    while (System.nanoTime() - giveUp < 0) {
      try {
        if (attempt.call()) {
          return "committed";
        }
        problem = "no direct connection";
      } catch (AssentException e) {
        problem = e.getMessage();
      }
    }
    return problem;
  }
}
