import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AbortedException;
import assent.JoinOptions;
import assent.ServiceCall;
import assent.Transaction;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.transaction.UnexpectedRollbackException;

/** The steps of a called service that share a round trip, or run concurrently with its reply. */
final class OverlappedCallsTest {
  private static final String TAKE = "UPDATE shop_item SET amount = amount - 1 WHERE id = 0";
  /** The result of each call. Only the FinishJoin of a call with a key contains it. */
  private static final String RESULT = "result of the call";

  private final Deque<AutoCloseable> opened = new ArrayDeque<>();
  private Servers server;
  private Relay database;
  private Relay leader;
  private Shop service;

  private void start(Servers on) throws Exception {
    Servers.POSTGRESQL.reset();
    Servers.MARIADB.reset();
    server = on;
    database = closing(new Relay(server.address()));
    leader = closing(new Relay(System.getenv("LEADER")));
    service = closing(StrictServices.strict(server, "overlapped").jpa(false)
        .set("spring.datasource.url", urlOf(server, database))
        .set("spring.datasource.hikari.maximum-pool-size", 1)
        .set("assent.coordinators", leader.address()).start());
  }

  private static String urlOf(Servers server, Relay relay) {
    return server.url.replace(server.address(), relay.address()) + "&sslmode=disable";
  }

  private <T extends AutoCloseable> T closing(T resource) {
    opened.push(resource);
    return resource;
  }

  @AfterEach
  void stop() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }

  private int amount() {
    return server.amounts("shop_item").get(0);
  }

  /** Makes a call that writes, and returns its receipt. */
  private String take(Shop caller, String key) {
    AtomicReference<String> receipt = new AtomicReference<>();
    try (ServiceCall call = caller.client().current().orElseThrow()
        .call("POST", "http://stock/take", key, new byte[0])) {
      CompletableFuture.runAsync(() -> service.client().join(call.headers().get(Transaction.HEADER),
          call.headers().get(ServiceCall.HEADER), new JoinOptions("take", key, ""), receipt::set,
          tx -> service.stock.update(TAKE) + RESULT), task -> new Thread(task).start()).join();
      call.replied(200, receipt.get());
    }
    return receipt.get();
  }

  private String take(String key) {
    return take(StrictServices.CALLER, key);
  }

  /** Holds the next request that contains the text, until the returned future is completed. */
  private static CompletableFuture<Void> hold(Relay relay, String text) {
    CompletableFuture<Void> released = new CompletableFuture<>();
    relay.before(text, released::get);
    return released;
  }

  private static AbortedException assertAborts(Runnable method) {
    return (AbortedException) assertThrows(UnexpectedRollbackException.class,
        () -> StrictServices.CALLER.transactional(method)).getCause();
  }

  @ParameterizedTest
  @EnumSource
  void aCallAddsOneRoundTripBeforeItsStatementsAndOneBesideItsReply(Servers on) throws Exception {
    start(on);
    StrictServices.CALLER.transactional(() -> take(""));
    database.takeRequests();
    StrictServices.CALLER.transactional(() -> {
      CompletableFuture<Void> restoring = hold(database, "RELEASE SAVEPOINT");
      take("");
      restoring.complete(null);
      take("");
    });
    List<String> requests = database.takeRequests().stream()
        .filter(text -> text.contains("assent_call_") || text.contains(TAKE)).toList();
    assertEquals(List.of(false, true, false, false, true, false),
        requests.stream().map(text -> text.contains(TAKE)).toList());
    assertTrue(requests.get(0).contains(on == Servers.MARIADB ? "XA START" : "pg_transform"));
    assertEquals(97, amount());
  }

  @Test
  void theNextCallAndARetryOvertakeFinishJoin() throws Exception {
    start(Servers.MARIADB);
    StrictServices.CALLER.transactional(() -> take("")); // Opens direct connections.
    StrictServices.CALLER.transactional(() -> {
      CompletableFuture<Void> finishJoin = hold(leader, RESULT);
      String first = take("first");
      take("");
      leader.before("first", () -> finishJoin.complete(null));
      assertEquals(first.substring(first.indexOf(';')), take("first").replaceFirst("[^;]*", ""));
    });
    assertEquals(97, amount());
  }

  @Test
  void aRefusedFinishJoinRollsTheSessionBack() throws Exception {
    start(Servers.MARIADB);
    assertAborts(() -> {
      CompletableFuture<Void> finishJoin = hold(leader, RESULT);
      String joinId = take("key").replaceAll(".*join=|;effects", "");
      leader.replace(joinId, "x".repeat(joinId.length()));
      finishJoin.complete(null);
      assertEquals(100, amount());
    });
  }

  @Test
  void closingWaitsForFinishJoinAndThenPrepares() throws Exception {
    start(Servers.POSTGRESQL);
    opened.remove(service);
    StrictServices.CALLER.transactional(() -> {
      CompletableFuture<Void> finishJoin = hold(leader, RESULT);
      take("key");
      Thread closer = new Thread(service.context::close);
      closer.start();
      while (closer.isAlive() && closer.getState() != Thread.State.WAITING) {
        Thread.yield();
      }
      assertTrue(closer.isAlive());
      finishJoin.complete(null);
      assertDoesNotThrow(() -> closer.join());
    });
    assertEquals(99, amount());
  }

  @ParameterizedTest
  @EnumSource
  void aSessionThatIsLostBesideTheReplyAbortsTheTransaction(Servers on) throws Exception {
    start(on);
    database.cutAfter("RELEASE SAVEPOINT");
    assertTrue(assertAborts(() -> take("")).retryable());
    assertEquals(100, amount());
  }

  @ParameterizedTest
  @ValueSource(strings = {"SELECT missing", "KILL QUERY CONNECTION_ID()"})
  void aCompoundStatementThatStopsInTheMiddleLeavesNothing(String fault) throws Exception {
    start(Servers.MARIADB);
    String limit = "SELECT @@innodb_lock_wait_timeout";
    Integer usual = service.stock.queryForObject(limit, Integer.class);
    for (int failing = 1; failing <= 2; failing++) {
      String savepoints = "SAVEPOINT assent_call_%d; SAVEPOINT assent_call_%d"
          .formatted(2 * failing - 1, 2 * failing);
      database.replace(savepoints, "%-48s".formatted("DO 0; " + fault + "; DO 0"));
      assertAborts(() -> assertThrows(RuntimeException.class, () -> List.of(take(""), take(""))));
      assertEquals(100, amount());
      assertEquals(usual, service.stock.queryForObject(limit, Integer.class));
    }
  }

  @Test
  void theCallerAndTheServicePrepareAtTheSameTime() throws Exception {
    start(Servers.MARIADB);
    Relay own = closing(new Relay(Servers.POSTGRESQL.address()));
    Shop caller = closing(StrictServices.strict(Servers.POSTGRESQL, "orders").jpa(false)
        .set("spring.datasource.url", urlOf(Servers.POSTGRESQL, own)).start());
    CountDownLatch servicePrepares = new CountDownLatch(1);
    database.before("XA PREPARE", servicePrepares::countDown);
    own.before("PREPARE TRANSACTION", () -> assertTrue(servicePrepares.await(60, SECONDS)));
    caller.transactional(() -> {
      caller.orders.update("UPDATE shop_account SET amount = 99");
      take(caller, "");
      assertEquals(1, servicePrepares.getCount());
    });
    assertEquals(List.of(99, 99),
        List.of(Servers.POSTGRESQL.amounts("shop_account").get(0), amount()));
  }
}
