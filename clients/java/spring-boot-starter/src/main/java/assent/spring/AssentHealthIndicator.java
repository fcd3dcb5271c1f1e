package assent.spring;

import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;

/** Reports whether transactions can span databases. It needs Spring Boot 4. */
public final class AssentHealthIndicator implements HealthIndicator {
  /** Not DOWN, which would take an application out of service that can still do its local work. */
  public static final Status DEGRADED =
      new Status(ClusterHealth.DEGRADED, ClusterHealth.DEGRADED_MEANING);

  private final ClusterHealth cluster;

  AssentHealthIndicator(ClusterHealth cluster) {
    this.cluster = cluster;
  }

  @Override
  public Health health() {
    ClusterHealth.Report report = cluster.check();
    return Health.status(new Status(report.code(), report.description()))
        .withDetail(report.key(), report.value()).build();
  }
}
