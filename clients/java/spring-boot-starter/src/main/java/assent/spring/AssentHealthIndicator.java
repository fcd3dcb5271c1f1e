package assent.spring;

import assent.AccessDeniedException;
import assent.AssentClient;
import assent.AssentException;
import assent.internal.transaction.Queries;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;

/** Reports whether transactions can span databases. */
public final class AssentHealthIndicator implements HealthIndicator {
  /** Not DOWN, which would take an application out of service that can still do its local work. */
  public static final Status DEGRADED =
      new Status("DEGRADED", "Only transactions on one database can commit");

  private final AssentClient client;
  private final List<String> resources;
  private final Duration timeout;

  AssentHealthIndicator(AssentClient client, List<String> resources, Duration timeout) {
    this.client = client;
    this.resources = resources;
    this.timeout = timeout;
  }

  @Override
  public Health health() {
    if (client.cluster().isInTestMode()) {
      return Health.up().withDetail("testMode", true).build();
    }
    Map<String, Integer> agents;
    try {
      agents = Queries.agentCounts(client.cluster(), timeout);
    } catch (AccessDeniedException e) {
      return Health.unknown().withDetail("error", e.getMessage()).build();
    } catch (AssentException e) {
      return Health.status(DEGRADED).withDetail("error", e.getMessage()).build();
    }
    List<String> unserved =
        resources.stream().filter(resource -> agents.getOrDefault(resource, 0) == 0).toList();
    return unserved.isEmpty() ? Health.up().withDetail("resources", resources).build()
        : Health.status(DEGRADED).withDetail("resourcesWithoutAgent", unserved).build();
  }
}
