package assent.spring;

import assent.ClientOptions;
import assent.Tls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.StringUtils;

/**
 * The properties below {@code assent}. Null selects the default of {@link ClientOptions}.
 *
 * @param resource the resource of the only or primary DataSource bean
 * @param resources the resources of DataSource beans, by bean name
 * @param excludedDataSources the DataSource beans that take part in no transaction
 * @param propagateTo the hosts that receive the transaction; Boot also binds ASSENT_PROPAGATE_TO
 * @param allowJmsMessageLoss accept listeners that acknowledge a message before it is processed
 */
@ConfigurationProperties("assent")
public record AssentProperties(String resource, @DefaultValue Map<String, String> resources,
    @DefaultValue List<String> excludedDataSources, @DefaultValue List<String> propagateTo,
    boolean allowJmsMessageLoss, boolean testMode, List<String> coordinators, List<String> agents,
    Duration promotionTimeout, Integer heldSessionsMax, Duration holdTimeout, TlsFiles tls,
    String service, Duration joinLockTimeout, @DefaultValue List<String> tenantSettings) {

  /** PEM files for the coordinators and the agents. The server name is the coordinators'. */
  public record TlsFiles(String caFile, String certFile, String keyFile, String serverName) {}

  /**
   * The property {@code assent.safeguards}. It is not a record component, because Boot would then
   * let ASSENT_SAFEGUARDS turn it off. The client reads that variable.
   */
  static boolean safeguards(ConfigurableEnvironment environment) {
    List<PropertySource<?>> sources = environment.getPropertySources().stream()
        .filter(source -> !(source instanceof SystemEnvironmentPropertySource)).toList();
    return new Binder(ConfigurationPropertySources.from(sources),
        new PropertySourcesPlaceholdersResolver(environment))
        .bind("assent.safeguards", Boolean.class).orElse(false);
  }

  ClientOptions clientOptions() {
    ClientOptions options = new ClientOptions().localFirst(true).testMode(testMode);
    // Boot also binds it from ASSENT_COORDINATORS, and setting it would turn ASSENT_TLS_* off.
    if (coordinators != null && !String.join(",", coordinators).equals(options.coordinators())) {
      options.coordinators(String.join(",", coordinators));
    }
    if (agents != null && !agents.isEmpty()) {
      options.agents(String.join(",", agents));
    }
    if (promotionTimeout != null) {
      options.promotionTimeout(promotionTimeout);
    }
    if (heldSessionsMax != null) {
      options.heldSessionsMax(heldSessionsMax);
    }
    if (holdTimeout != null) {
      options.holdTimeout(holdTimeout);
    }
    if (service != null) {
      options.service(service.strip());
    }
    if (joinLockTimeout != null) {
      options.joinLockTimeout(joinLockTimeout);
    }
    options.tenantSettings(tenantSettings);
    if (tls != null && Stream.of(tls.caFile, tls.certFile, tls.keyFile, tls.serverName)
        .anyMatch(StringUtils::hasText)) {
      Tls files = new Tls(path(tls.caFile), path(tls.certFile), path(tls.keyFile));
      options.agentTls(files).tls(new Tls(files.caFile(), files.certFile(), files.keyFile(),
          StringUtils.hasText(tls.serverName) ? tls.serverName : null));
    }
    return options;
  }

  private static Path path(String file) {
    return StringUtils.hasText(file) ? Path.of(file) : null;
  }
}
