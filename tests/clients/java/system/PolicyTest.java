import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AbortedException;
import assent.AccessDeniedException;
import assent.AssentClient;
import assent.BranchCause;
import assent.ClientOptions;
import assent.LockRequest;
import assent.Timeouts;
import assent.Tls;
import assent.Transaction;
import assent.TransactionOptions;
import assent.UnavailableException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Mutual TLS, and a policy under which shop may write PostgreSQL and billing MariaDB. */
final class PolicyTest {
  private static Tls certificate(String name) {
    String[] files = System.getenv("TLS_" + name).split(",");
    return new Tls(Path.of(files[0]), Path.of(files[1]), Path.of(files[2]));
  }

  private static ClientOptions options(Tls tls) {
    return new ClientOptions().tls(tls).agentTls(tls);
  }

  private static void waitUntil(String what, Callable<Boolean> condition) throws Exception {
    long giveUp = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    while (!condition.call()) {
      assertTrue(System.nanoTime() - giveUp < 0, "never true: " + what);
    }
  }

  @Test
  void tokenLetsAServiceJoin() {
    try (AssentClient shop = new AssentClient(options(certificate("shop")));
        AssentClient billing = new AssentClient(options(certificate("billing")))) {
      assertTrue(shop.run(tx -> {
        String context = tx.context();
        assertTrue(context.contains(";token="));
        tx.lock(LockRequest.exclusive("shop/java", Duration.ofMinutes(1)));
        tx.execute("bank_pg", "INSERT INTO entries VALUES (?)", "java");
        CompletableFuture.runAsync(() -> {
          assertThrows(AccessDeniedException.class,
              () -> billing.join(context.split(";token=")[0], joined -> {}));
          billing.join(context,
              joined -> joined.execute("bank_my", "INSERT INTO entries VALUES (?)", "java"));
        }).join();
      }).committed());
    }
  }

  @Test
  void deniedWorkIsNotRetried() {
    try (AssentClient shop = new AssentClient(options(certificate("shop")))) {
      AbortedException error = assertThrows(AbortedException.class,
          () -> shop.run(tx -> tx.execute("bank_my", "INSERT INTO entries VALUES ('denied')")));
      assertEquals(BranchCause.PERMISSION, error.abort().branchCause());
      assertFalse(error.retryable());
    }
  }

  /** gRPC reaches the coordinator, and the direct connection a server with this certificate. */
  @ParameterizedTest
  @CsvSource({"RIGHT, accepted", "OTHER_CA, refused", "OTHER_NAME, refused"})
  void directConnectionChecksTheCertificate(String kind, String expected) throws Exception {
    String[] server = System.getenv("DIRECT_" + kind).split(",");
    Path report = Path.of(server[1]);
    try (AssentClient shop =
        new AssentClient(options(certificate("shop")).coordinators(server[0]))) {
      waitUntil("a handshake has ended",
          () -> shop.run(Transaction::gtrid).committed() && Files.size(report) > 0);
    }
    assertEquals(List.of(expected), Files.readAllLines(report).stream().distinct().toList());
  }

  @Test
  void directConnectionCarriesTheCallsWithTls() throws Exception {
    try (Relay relay = new Relay(System.getenv("ASSENT_COORDINATORS"));
        AssentClient shop =
            new AssentClient(options(certificate("shop")).coordinators(relay.address()))) {
      waitUntil("a direct connection has carried many calls",
          () -> shop.run(Transaction::gtrid).committed() && relay.directRoundTrips() > 50);
      assertFalse(relay.takeCalls().contains("Commit"), "a call was sent in plaintext");
    }
  }

  @Test
  void wrongTlsSettingsAreExplained() {
    Tls shop = certificate("shop");
    Duration brief = Duration.ofMillis(1);
    Duration hang = Duration.ofMinutes(1);
    for (Tls tls : Arrays.asList(null, new Tls(shop.caFile(), null, null),
        new Tls(shop.caFile(), shop.certFile(), shop.keyFile(), "another.example"))) {
      try (AssentClient client = new AssentClient(
          options(tls).timeouts(new Timeouts(hang, Duration.ofSeconds(3), brief, brief, brief)))) {
        String message = assertThrows(UnavailableException.class, () -> client.run(
            TransactionOptions.DEFAULT.retryFor(Duration.ZERO), Transaction::gtrid)).getMessage();
        assertTrue(message.contains("TLS"), message);
      }
    }
  }
}
