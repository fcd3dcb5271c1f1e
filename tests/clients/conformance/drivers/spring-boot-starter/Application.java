import assent.AssentClient;
import assent.ClientOptions;
import assent.Timeouts;
import assent.spring.AssentAutoConfiguration;
import com.zaxxer.hikari.HikariDataSource;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import tools.jackson.databind.JsonNode;

/**
 * Two pools for each database, and the starter. The first bean has the name of its resource. The
 * second connects only for the command {@code second_pool}.
 */
@ImportAutoConfiguration(AssentAutoConfiguration.class)
final class Application {
  static final Duration PATIENCE = Duration.ofSeconds(60);

  /** The argument is the command {@code connect}. */
  static AnnotationConfigApplicationContext start(JsonNode c) {
    AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("driver",
        Map.of("assent.resources[bank_pg]", "bank_pg", "assent.resources[bank_my]", "bank_my",
            "assent.safeguards", c.path("safeguards").asBoolean(true),
            "assent.resources[second_bank_pg]", "bank_pg",
            "assent.resources[second_bank_my]", "bank_my")));
    int size = c.path("lend").path("size").asInt(c.path("pool").asBoolean(false) ? 1 : 4);
    URI pg = URI.create(c.get("postgresql").asString());
    JsonNode my = c.get("mariadb");
    for (String prefix : List.of("", "second_")) {
      context.registerBean(prefix + "bank_pg", HikariDataSource.class, () -> pool(size,
          pg.getUserInfo(),
          "jdbc:postgresql://" + pg.getHost() + ":" + pg.getPort() + pg.getPath()));
      context.registerBean(prefix + "bank_my", HikariDataSource.class, () -> pool(size,
          my.get("user").asString(), "jdbc:mariadb://" + my.get("host").asString() + ":"
              + my.get("port") + "/" + my.get("database").asString() + "?sslMode=DISABLED"));
    }
    context.registerBean(AssentClient.class, () -> new AssentClient(options(c)),
        bean -> bean.setDependsOn("bank_pg", "bank_my"));
    context.register(Application.class);
    context.refresh();
    return context;
  }

  private static HikariDataSource pool(int size, String user, String url) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url);
    pool.setUsername(user);
    pool.setMaximumPoolSize(size);
    pool.setMinimumIdle(1);
    return pool;
  }

  /** The starter has no properties for the timeouts of calls. */
  private static ClientOptions options(JsonNode c) {
    List<String> agents = new ArrayList<>();
    c.get("agents").forEachEntry((name, all) -> agents.add(name + "=" + all.get(0).asString()));
    ClientOptions options = new ClientOptions().localFirst(true).agents(String.join(",", agents))
        .coordinators(String.join(",",
            c.get("coordinators").valueStream().map(JsonNode::asString).toList()))
        .safeguards(c.path("safeguards").asBoolean(true))
        .promotionTimeout(Duration.ofMillis(c.get("promote_ms").asLong()))
        .timeouts(new Timeouts(PATIENCE, PATIENCE, Duration.ofMillis(c.get("work_ms").asLong()),
            PATIENCE, PATIENCE));
    JsonNode lend = c.get("lend");
    return lend == null ? options : options.heldSessionsMax(lend.get("held_max").asInt())
        .holdTimeout(Duration.ofMillis(lend.get("hold_ms").asLong()));
  }
}
