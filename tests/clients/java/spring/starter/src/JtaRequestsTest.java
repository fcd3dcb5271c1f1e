import static org.junit.jupiter.api.Assertions.assertEquals;

import assent.AssentClient;
import assent.ClientOptions;
import assent.jakarta.AssentFilter;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;

/** A called service with the servlet filter and JTA, and without the starter. */
final class JtaRequestsTest {
  private static final Servers PG = Servers.POSTGRESQL;
  private static final String DEBIT = "UPDATE shop_account SET amount = amount - 1 WHERE id = 0";

  static class Filtered extends Configurations.Jta {
    @Bean
    AssentFilter filter(AssentClient client) {
      return new AssentFilter(client);
    }
  }

  static class Strict extends Filtered {
    @Bean
    @Override
    AssentClient assent() {
      return new AssentClient(new ClientOptions().safeguards(true).service("jta"));
    }
  }

  @BeforeEach
  void reset() {
    PG.reset();
  }

  private static String call(StockService service, Callable<?> handler) {
    return StrictServices.inTransaction(() -> StrictServices.handled(service, handler));
  }

  private static int balance() {
    return PG.amounts("shop_account").get(0);
  }

  @Test
  void safeguardsRefuseARequestThatWouldLoseItsOwnTransactions() {
    try (StockService service = new StockService(Shop.onJta(Strict.class))) {
      Shop shop = service.shop;
      Callable<?> readOnlyMethod = () -> {
        shop.transactional(one -> one.setReadOnly(true), () -> shop.orders.execute("SELECT 1"));
        return "";
      };
      Callable<?> changeOutsideAMethod = () -> shop.account(0).amount = 0;
      for (Callable<?> handler : List.of(readOnlyMethod, changeOutsideAMethod)) {
        service.ask(StrictServices.HTTP, handler);
        SafeguardsTest.assertRefused("use the Spring Boot starter", () -> call(service, handler));
      }
      assertEquals(100, balance());
      StrictServices.CALLER.transactional(() -> {
        String context = StrictServices.CALLER.client().current().orElseThrow().context();
        CompletableFuture.runAsync(() -> shop.client().join(context,
            tx -> shop.transactional(() -> shop.account(0).amount--))).join();
      });
      assertEquals(99, balance());
    }
  }

  @Test
  void aRequestThatUsesOnlyJdbcIsAccepted() {
    try (StockService service = new StockService(Shop.onJta(Strict.class).jpa(false))) {
      assertEquals("1", call(service, () -> service.shop.orders.update(DEBIT)));
    }
    assertEquals(99, balance());
  }

  @Test
  void withoutSafeguardsItWarnsOnce() {
    try (StockService service = new StockService(Shop.onJta(Filtered.class).jpa(false))) {
      Callable<?> handler =
          () -> service.shop.template().execute(status -> service.shop.orders.update(DEBIT));
      assertEquals(0, Warnings.during("starter", () -> service.ask(StrictServices.HTTP, handler)));
      assertEquals(1, Warnings.during("starter",
          () -> assertEquals("11", call(service, handler) + call(service, handler))));
    }
    assertEquals(97, balance());
  }
}
