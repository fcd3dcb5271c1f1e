import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AssentClient;
import assent.AssentDataSource;
import assent.ClientOptions;
import com.zaxxer.hikari.HikariDataSource;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** Without the starter: Spring's routing data source inside an AssentDataSource. */
final class RoutingTest {
  private static final String DEBIT = "UPDATE shop_account SET amount = amount - 1 WHERE id = 0";

  private String tenant = "first";

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aChangeOfTheTenantIsRefused(boolean pooled) {
    Servers.POSTGRESQL.reset();
    String firstUrl = Servers.POSTGRESQL.url + "&currentSchema=public";
    String secondUrl = Servers.POSTGRESQL.url + "&currentSchema=other";
    try (AssentClient client = new AssentClient(new ClientOptions().localFirst(true));
        HikariDataSource first = new HikariDataSource();
        HikariDataSource second = new HikariDataSource()) {
      first.setJdbcUrl(firstUrl);
      second.setJdbcUrl(secondUrl);
      AbstractRoutingDataSource router = new AbstractRoutingDataSource() {
        @Override
        protected Object determineCurrentLookupKey() {
          return tenant;
        }
      };
      router.setTargetDataSources(Map.of(
          "first", pooled ? first : new DriverManagerDataSource(firstUrl),
          "second", pooled ? second : new DriverManagerDataSource(secondUrl)));
      router.afterPropertiesSet();
      JdbcTemplate jdbc = new JdbcTemplate(new AssentDataSource(client, "bank_pg", router));
      client.run(tx -> {
        jdbc.update(DEBIT);
        jdbc.update(DEBIT);
      });
      DataAccessException refusal = assertThrows(DataAccessException.class, () -> client.run(tx -> {
        jdbc.update(DEBIT);
        tenant = "second";
        jdbc.update(DEBIT);
      }));
      assertTrue(refusal.getCause().getMessage().contains("route among those"));
    }
    assertEquals(98, Servers.POSTGRESQL.amounts("shop_account").get(0));
  }
}
