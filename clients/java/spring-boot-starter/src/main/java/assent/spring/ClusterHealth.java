package assent.spring;

import assent.AccessDeniedException;
import assent.AssentClient;
import assent.AssentException;
import assent.internal.transaction.Queries;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Checks whether transactions can span databases. It uses no actuator types. */
record ClusterHealth(AssentClient client, List<String> resources, Duration timeout) {
  /** The code and description of the actuator's status, and one detail. */
  record Report(String code, String description, String key, Object value) {}

  static final String DEGRADED = "DEGRADED";
  static final String DEGRADED_MEANING = "Only transactions on one database can commit";

  Report check() {
    if (client.cluster().isInTestMode()) {
      return new Report("UP", "", "testMode", true);
    }
    Map<String, Integer> agents;
    try {
      agents = Queries.agentCounts(client.cluster(), timeout);
    } catch (AccessDeniedException e) {
      return new Report("UNKNOWN", "", "error", e.getMessage());
    } catch (AssentException e) {
      return new Report(DEGRADED, DEGRADED_MEANING, "error", e.getMessage());
    }
    List<String> unserved =
        resources.stream().filter(resource -> agents.getOrDefault(resource, 0) == 0).toList();
    return unserved.isEmpty() ? new Report("UP", "", "resources", resources)
        : new Report(DEGRADED, DEGRADED_MEANING, "resourcesWithoutAgent", unserved);
  }
}
