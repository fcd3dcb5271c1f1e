package assent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.v1.TransactionServiceOuterClass.Protocol;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The interpretation of options and environment variables. */
final class OptionsTest {
  /** Prints whether the environment names agents, or why it is refused. */
  public static void main(String[] arguments) {
    try {
      new AssentClient().close();
      System.out.print(new ClientOptions().hasAgents());
    } catch (InvalidRequestException e) {
      System.out.print(e.getMessage());
    }
  }

  private static String outputWith(String variable, String value) throws IOException {
    ProcessBuilder command = new ProcessBuilder(System.getProperty("java.home") + "/bin/java",
        "-cp", System.getProperty("java.class.path"), OptionsTest.class.getName());
    command.environment().clear();
    command.environment().put("ASSENT_COORDINATORS", "unused.invalid:1");
    command.environment().put(variable, value);
    return new String(command.start().getInputStream().readAllBytes(), UTF_8);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " \t"})
  void onlyTheAgentsVariableMayBeBlank(String blank) throws IOException {
    assertEquals("false", outputWith("ASSENT_AGENTS", blank));
    assertTrue(outputWith("ASSENT_COORDINATORS", blank).startsWith("ASSENT_COORDINATORS"));
  }

  @Test
  void parallelIsRequestedAsTwoPhases() {
    assertEquals(Protocol.PROTOCOL_UNSPECIFIED, TransactionOptions.DEFAULT
        .protocol(CommitProtocol.PARALLEL).settings(() -> "").wireProtocol());
  }
}
