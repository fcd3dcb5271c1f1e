package assent.internal.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import assent.v1.AdminServiceOuterClass.GetStatusReply;
import assent.v1.AdminServiceOuterClass.ResourceStatus;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class AgentDirectoryTest {
  private static String candidates(int agents, String... named) throws CallFailure {
    AtomicInteger lookups = new AtomicInteger();
    AgentDirectory directory = new AgentDirectory((group, retryFor) -> {
      lookups.incrementAndGet();
      return GetStatusReply.newBuilder().addResources(ResourceStatus.newBuilder().setName("pg")
          .setAgents(agents).addAllAgentAddresses(List.of(named))).build();
    }, List.of(new Address("local", 1)));
    for (int i = 0; i < 2; i++) {
      directory.update(null, "", Deadlines.after(Duration.ofHours(1)));
    }
    assertEquals(1, lookups.get());
    return directory.find("pg").addresses().toString();
  }

  @Test
  void fallbackIsACandidateOnlyIfItMayBeAConnectedAgent() throws CallFailure {
    assertEquals("[]", candidates(0));
    assertEquals("[local:1]", candidates(1));
    assertEquals("[db:2]", candidates(1, "db:2", "bad"));
    assertEquals("[db:1, local:1]", candidates(1, "db:1"));
    assertEquals("[db:2, local:1]", candidates(2, "db:2"));
  }
}
