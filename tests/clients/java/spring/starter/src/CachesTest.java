import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.context.annotation.Bean;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.web.client.RestClient;

/** Spring's caches in a called service, with a plain manager and with a transaction-aware one. */
final class CachesTest {
  private static final Servers PG = Servers.POSTGRESQL;
  private static final String AMOUNT = "SELECT amount FROM shop_item WHERE id = ";
  private static final String TAKE = "UPDATE shop_item SET amount = amount - 1 WHERE id = ";
  private static final Map<Boolean, StockService> SERVICES = new HashMap<>();

  @EnableCaching
  static class Caching {
    @Bean
    CacheManager caches(@Value("${aware}") boolean aware) {
      CacheManager plain = new ConcurrentMapCacheManager();
      return aware ? new TransactionAwareCacheManagerProxy(plain) : plain;
    }
  }

  static class Items {
    @Cacheable(cacheNames = "items", key = "#id")
    public int read(int id, IntSupplier body) {
      return body.getAsInt();
    }

    @Cacheable(cacheNames = "items", key = "#id", sync = true)
    public int readOnce(int id, IntSupplier body) {
      return body.getAsInt();
    }

    @Cacheable(cacheNames = "items", key = "#id")
    public CompletableFuture<Integer> readLater(int id, CompletableFuture<Integer> value) {
      return value;
    }

    @Cacheable(cacheNames = "items", key = "#id", sync = true)
    public CompletableFuture<Integer> readLaterOnce(int id, CompletableFuture<Integer> value) {
      return value;
    }

    @CachePut(cacheNames = "items", key = "#id")
    public int put(int id, IntSupplier body) {
      return body.getAsInt();
    }

    @CacheEvict(cacheNames = "items", key = "#id")
    public int evict(int id, IntSupplier body) {
      return body.getAsInt();
    }

    @CacheEvict(cacheNames = "items", allEntries = true)
    public int clear(IntSupplier body) {
      return body.getAsInt();
    }
  }

  private StockService service;
  private Items items;

  private static Shop.Builder application(boolean aware) {
    return StrictServices.strict(PG, "caches").jpa(false).with(Caching.class, Items.class)
        .set("aware", aware);
  }

  private void start(boolean aware) {
    PG.reset();
    service = SERVICES.computeIfAbsent(aware, absent -> new StockService(application(aware)));
    items = service.shop.context.getBean(Items.class);
    cache().clear();
  }

  @AfterAll
  static void stop() {
    SERVICES.values().forEach(StockService::close);
  }

  private Cache cache() {
    return service.shop.context.getBean(CacheManager.class).getCache("items");
  }

  private Object published() {
    return Map.copyOf((Map<?, ?>) cache().getNativeCache());
  }

  private int method(IntSupplier body) {
    return service.shop.template().execute(status -> body.getAsInt());
  }

  private int amount(int id) {
    return service.shop.stock.queryForObject(AMOUNT + id, int.class);
  }

  private int take(int id) {
    return method(
        () -> service.shop.stock.queryForObject(TAKE + id + " RETURNING amount", int.class));
  }

  private String call(Callable<?> handler) {
    return StrictServices.handled(service, handler);
  }

  private String read(int id) {
    return call(() -> items.read(id, () -> amount(id)));
  }

  /** Returns when the service has run the hooks of these calls. */
  private void transaction(boolean commits, Runnable calls) {
    CompletableFuture<Integer> lastHook = new CompletableFuture<>();
    StrictServices.CALLER.template().executeWithoutResult(status -> {
      calls.run();
      call(() -> method(() -> {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
          @Override
          public void afterCompletion(int outcome) {
            lastHook.complete(outcome);
          }
        });
        return 0;
      }));
      if (!commits) {
        status.setRollbackOnly();
      }
    });
    assertEquals(commits ? TransactionSynchronization.STATUS_COMMITTED
        : TransactionSynchronization.STATUS_ROLLED_BACK, lastHook.orTimeout(60, SECONDS).join());
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void valuesReachTheCacheOnlyAfterTheCommit(boolean aware, boolean commits) {
    start(aware);
    transaction(commits, () -> {
      call(() -> take(2) + items.read(2, () -> amount(2)));
      call(() -> items.put(0, () -> take(0)));
      call(() -> method(() -> items.put(1, () -> take(1))));
      call(() -> method(() -> take(3) + items.readOnce(3, () -> amount(3))));
      call(() -> {
        CompletableFuture<Integer> value = new CompletableFuture<>();
        List<CompletableFuture<Integer>> results =
            List.of(items.readLater(4, value), items.readLaterOnce(5, value));
        int taken = take(4);
        CompletableFuture.runAsync(() -> value.complete(taken)).join();
        return results.stream().map(CompletableFuture::join).toList();
      });
      call(() -> {
        cache().put(6, take(6));
        return "";
      });
      assertEquals(Map.of(), published());
    });
    assertEquals(!commits ? Map.of() : aware ? Map.of(0, 99, 1, 99, 3, 99, 6, 99)
        : Map.of(0, 99, 1, 99, 6, 99), published());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLoadedValueIsStoredAtOnceOrNever(boolean aware) {
    start(aware);
    transaction(true, () -> {
      assertEquals("100 100 100", read(0) + " " + read(1) + " " + read(2));
      assertEquals(Map.of(0, 100), published());
      CompletableFuture.runAsync(() -> List.of(0, 1)
          .forEach(id -> call(() -> items.evict(id, () -> take(id))))).join();
    });
    assertEquals(Map.of(), published());
  }

  @Test
  void aValueFromAnotherServiceIsNotStored() {
    start(false);
    StockService other = StrictServices.on(Servers.MARIADB);
    RestClient http = service.shop.context.getBean(RestClient.Builder.class).build();
    transaction(false, () -> {
      StrictServices.handled(other, () -> other.shop.stock.update(TAKE + 0));
      assertEquals("99", call(() -> items.read(0, () -> Integer.parseInt(
          other.ask(http, () -> other.shop.stock.queryForObject(AMOUNT + 0, int.class))))));
    });
    assertEquals(Map.of(), published());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCallSeesTheCacheWritesOfEarlierCalls(boolean aware) {
    start(aware);
    List.of(0, 1, 2, 3).forEach(id -> cache().put(id, id == 3 ? 7 : 100));
    transaction(true, () -> {
      assertEquals("7", read(3));
      call(() -> method(() -> items.put(0, () -> take(0))));
      call(() -> method(() -> items.evict(1, () -> take(1))));
      assertEquals(aware ? Map.of(0, 100, 1, 100, 2, 100, 3, 7) : Map.of(2, 100, 3, 7),
          published());
      assertEquals("99 99", call(() -> cache().get(0, Integer.class)) + " " + read(1));
      call(() -> method(() -> items.clear(() -> take(0) + take(2))));
      assertEquals("98 99", read(0) + " " + read(2));
    });
    assertEquals(Map.of(), published());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEntryThatAnotherRequestLoadsMeanwhileIsEvictedAfterTheCommit(boolean aware) {
    start(aware);
    transaction(true, () -> {
      call(() -> items.evict(0, () -> take(0)));
      assertEquals("100", CompletableFuture.supplyAsync(() -> read(0)).join());
      assertEquals(Map.of(0, 100), published());
    });
    assertEquals(Map.of(), published());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anUndoneCallOrMethodLeavesNoValue(boolean aware) {
    start(aware);
    transaction(true, () -> {
      call(() -> items.put(0, () -> take(0)));
      assertEquals("status 500", call(() -> items.put(0, () -> take(0)) + Integer.parseInt("")));
      call(() -> assertThrows(NumberFormatException.class,
          () -> method(() -> items.put(0, () -> take(0)) + Integer.parseInt(""))));
      assertEquals("99", read(0));
    });
    assertEquals(Map.of(0, 99), published());
  }

  @Test
  void putIfAbsentIsRefused() {
    start(false);
    SafeguardsTest.assertRefused("NOT_SUPPORTED",
        () -> StrictServices.inTransaction(() -> call(() -> cache().putIfAbsent(0, take(0)))));
    assertEquals(Map.of(), published());
  }

  @Test
  void withoutSafeguardsItWarnsOnce() {
    PG.reset();
    try (StockService older =
        new StockService(application(false).set("assent.safeguards", false))) {
      service = older;
      items = older.shop.context.getBean(Items.class);
      assertEquals(0, Warnings.during("cache", () -> read(0)));
      assertEquals(1, Warnings.during("cache",
          () -> StrictServices.inTransaction(() -> read(0) + read(0))));
    }
  }
}
