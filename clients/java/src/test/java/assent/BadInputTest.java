package assent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Mistakes that are refused before any server is called. */
final class BadInputTest {
  private static final String NOWHERE = "unused.invalid:1";

  private static String refusal(Executable call) {
    return assertThrows(InvalidRequestException.class, call).getMessage();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "host", "host:0", "host:65536", "http://host:1", "a:1,", "::1:7400"})
  void addressesAreChecked(String address) {
    assertTrue(refusal(() -> new AssentClient(address, NOWHERE)).startsWith("coordinators: '"));
    assertTrue(refusal(() -> new AssentClient(NOWHERE, address)).contains("HOST:PORT"));
  }

  @Test
  void usualAddressFormsAreAccepted() {
    new AssentClient("a.invalid:1, [::1]:2 ,b.invalid:3\r\n", "orders = c.invalid:4").close();
    assertTrue(refusal(() -> new AssentClient("a.invalid:1,".repeat(16) + NOWHERE, NOWHERE))
        .contains("17 entries"));
  }

  @Test
  void optionsNameTheirLimits() {
    TransactionOptions options = TransactionOptions.DEFAULT;
    assertEquals("key has 0 bytes: pass 1 to 128", refusal(() -> options.key("")));
    assertEquals(
        "label has 130 bytes: pass 0 to 128", refusal(() -> options.label("é".repeat(65))));
    assertTrue(refusal(() -> options.timeout(Duration.ofSeconds(-1))).contains("PT-1S"));
    assertEquals("", options.label());
    assertEquals("heldSessionsMax is -1: pass 0 or more",
        refusal(() -> new ClientOptions().heldSessionsMax(-1)));
    assertTrue(refusal(() -> new ClientOptions().holdTimeout(Duration.ZERO)).contains("PT0S"));
  }

  @Test
  void tlsFilesAreReadAtOnce(@org.junit.jupiter.api.io.TempDir Path directory) throws IOException {
    Path text = Files.writeString(directory.resolve("text"), "hello");
    Path damaged = Files.writeString(directory.resolve("damaged"), "-----BEGIN CERTIFICATE-----");
    for (Path file : List.of(text, damaged, directory.resolve("missing"))) {
      assertTrue(refusal(() -> new AssentClient(new ClientOptions().coordinators(NOWHERE)
          .agents(NOWHERE).tls(new Tls(file, null, null)))).contains(file.toString()));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "g", "g;remaining-ms=-1", "g;remaining-ms=86400001;token=secret",
      "g g;remaining-ms=1", "g;remaining-ms=1;token=secret!", "g,token=secret\n;remaining-ms=1"})
  void malformedContextsAreRefusedWithoutTheirToken(String context) {
    try (AssentClient client = new AssentClient(NOWHERE, NOWHERE)) {
      String message = refusal(() -> client.join(context, tx -> {}));
      assertTrue(message.contains("Transaction.context()"), message);
      assertFalse(message.contains("secret") || message.contains("\n"), message);
    }
  }

  @Test
  void closedClientBeginsNothing() {
    AssentClient client = new AssentClient(NOWHERE, NOWHERE);
    client.close();
    assertTrue(refusal(() -> client.run(tx -> {})).contains("closed"));
  }
}
