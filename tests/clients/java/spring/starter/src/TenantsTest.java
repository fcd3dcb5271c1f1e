import static org.junit.jupiter.api.Assertions.assertEquals;

import assent.spring.TenantResolver;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** A called service whose tenants have a schema each, which it selects with each connection. */
final class TenantsTest {
  private static final Servers PG = Servers.POSTGRESQL;
  private static final List<String> TENANTS = List.of("east", "west");
  private static final ThreadLocal<String> TENANT = ThreadLocal.withInitial(() -> "public");
  private static final String TAKE = "UPDATE tenant_stock SET amount = amount - 1";
  private static Map<String, HikariDataSource> pools;

  private static <T extends HikariDataSource> T configured(T pool, String schema) {
    pool.setJdbcUrl(PG.url);
    pool.setSchema(schema);
    pool.setMinimumIdle(1);
    return pool;
  }

  private static Connection inSchema(Connection connection, String schema) throws SQLException {
    connection.setSchema(schema);
    return connection;
  }

  static class Wrapper extends DelegatingDataSource {
    private final Supplier<String> schema;

    Wrapper(Supplier<String> schema) {
      super(pools.get("east"));
      this.schema = schema;
    }

    @Override
    public Connection getConnection() throws SQLException {
      return inSchema(super.getConnection(), schema.get());
    }
  }

  static class Subclass extends HikariDataSource {
    @Override
    public Connection getConnection() throws SQLException {
      Connection connection = super.getConnection();
      try (Statement statement = connection.createStatement()) {
        statement.execute("SET search_path = " + TENANT.get());
      }
      return connection;
    }
  }

  private static DataSource withAspect() {
    ProxyFactory factory = new ProxyFactory(pools.get("east"));
    factory.setProxyTargetClass(true);
    factory.addAdvice((MethodInterceptor) call -> {
      Object result = call.proceed();
      return result instanceof Connection connection ? inSchema(connection, TENANT.get()) : result;
    });
    return new DelegatingDataSource((DataSource) factory.getProxy());
  }

  private static DataSource router(Function<String, DataSource> target) {
    AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
      @Override
      protected Object determineCurrentLookupKey() {
        return TENANT.get();
      }
    };
    router.setTargetDataSources(Map.of("west", target.apply("west")));
    router.setDefaultTargetDataSource(target.apply("east"));
    router.afterPropertiesSet();
    return new LazyConnectionDataSourceProxy(router);
  }

  static class Selecting {
    @Bean
    DataSource tenants(@Value("${kind}") String kind) {
      return switch (kind) {
        case "wrapper" -> new Wrapper(TENANT::get);
        case "subclass" -> configured(new Subclass(), null);
        case "aspect" -> withAspect();
        case "router of wrappers" -> router(tenant -> new Wrapper(() -> tenant));
        default -> router(pools::get);
      };
    }
  }

  static class Resolving {
    @Bean
    TenantResolver tenant() {
      return TENANT::get;
    }
  }

  @SuppressWarnings("serial")
  static class Provider extends AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String>
      implements CurrentTenantIdentifierResolver<String>, HibernatePropertiesCustomizer {
    private final DataSource pool;

    Provider(DataSource pool) {
      this.pool = pool;
    }

    @Override
    public void customize(Map<String, Object> settings) {
      settings.put("hibernate.multi_tenant_connection_provider", this);
      settings.put("hibernate.tenant_identifier_resolver", this);
    }

    @Override
    protected DataSource selectAnyDataSource() {
      return pool;
    }

    @Override
    protected DataSource selectDataSource(String tenant) {
      return pool;
    }

    @Override
    public Connection getConnection(String tenant) throws SQLException {
      return inSchema(pool.getConnection(), tenant);
    }

    @Override
    public String resolveCurrentTenantIdentifier() {
      return TENANT.get();
    }

    @Override
    public boolean validateExistingCurrentSessions() {
      return true;
    }
  }

  @BeforeEach
  void createSchemas() {
    PG.reset();
    for (String tenant : TENANTS) {
      PG.query("CREATE SCHEMA " + tenant);
      PG.query("CREATE TABLE " + tenant + ".tenant_stock AS SELECT 100 AS amount");
    }
    pools = Map.of("east", configured(new HikariDataSource(), "east"),
        "west", configured(new HikariDataSource(), "west"));
  }

  @AfterEach
  void dropSchemas() {
    pools.values().forEach(HikariDataSource::close);
    PG.query("DROP SCHEMA east, west CASCADE");
  }

  private static List<Integer> amounts() {
    return TENANTS.stream().map(tenant ->
        PG.query("SELECT amount FROM " + tenant + ".tenant_stock FOR UPDATE").get(0)).toList();
  }

  private static Shop.Builder application(String kind) {
    return StrictServices.strict(PG, "tenants").jpa(false).with(Selecting.class).set("kind", kind);
  }

  private static <T> T as(String tenant, Supplier<T> work) {
    TENANT.set(tenant);
    try {
      return work.get();
    } finally {
      TENANT.remove();
    }
  }

  private static int take(StockService service) {
    return service.shop.template().execute(status -> service.shop.stock.update(TAKE));
  }

  /** One transaction, with a call for each tenant. */
  private static List<String> callAs(StockService service, Supplier<?> work, String... tenants) {
    return StrictServices.inTransaction(() -> Stream.of(tenants)
        .map(tenant -> StrictServices.handled(service, () -> as(tenant, work))).toList());
  }

  @ParameterizedTest
  @CsvSource({"wrapper, TenantResolver", "subclass, TenantResolver", "aspect, TenantResolver",
      "router of wrappers, TenantResolver", "router of pools, another target"})
  void aSecondTenantIsRefused(String kind, String remedy) {
    try (StockService service = new StockService(application(kind))) {
      callAs(service, () -> take(service), "west");
      SafeguardsTest.assertRefused(remedy,
          () -> callAs(service, () -> take(service), "east", "west"));
      SafeguardsTest.assertRefused(remedy,
          () -> callAs(service, () -> take(service) + as("west", () -> take(service)), "east"));
      assertEquals(List.of(100, 99), amounts());
    }
  }

  @ParameterizedTest
  @CsvSource({"wrapper, true", "router of pools, false"})
  void theCallsOfAKnownTenantShareTheirSession(String kind, boolean resolver) {
    Shop.Builder application = application(kind);
    try (StockService service =
        new StockService(resolver ? application.with(Resolving.class) : application)) {
      callAs(service, () -> take(service), "west", "west");
      SafeguardsTest.assertRefused("one transaction for each",
          () -> callAs(service, () -> take(service), "east", "west"));
      assertEquals(List.of(100, 98), amounts());
    }
  }

  @Test
  void aProviderOfHibernateSelectsEachCallsTenantOrIsRefused() {
    try (StockService service = new StockService(StrictServices.strict(PG, "tenants")
        .with(Provider.class).set("spring.jpa.open-in-view", false))) {
      Supplier<?> schema = () -> service.shop.entities(false)
          .createNativeQuery("SELECT current_schema()::text").getSingleResult();
      assertEquals(TENANTS, callAs(service, schema, "east", "west"));
      SafeguardsTest.assertRefused("connection provider", () -> take(service));
      SafeguardsTest.assertRefused("a transaction of its own",
          () -> callAs(service, () -> take(service), "east", "west"));
      assertEquals(List.of(100, 100), amounts());
    }
  }
}
