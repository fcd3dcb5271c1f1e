import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The round trips of a promoted transaction over PostgreSQL and MariaDB. */
final class RoundTripsTest {
  private static Relay postgresql;
  private static Relay mariadb;
  private static Relay leader;
  private static Shop shop;

  @BeforeAll
  static void start() throws Exception {
    Servers.POSTGRESQL.reset();
    Servers.MARIADB.reset();
    postgresql = new Relay(Servers.POSTGRESQL.address());
    mariadb = new Relay(Servers.MARIADB.address());
    leader = new Relay(System.getenv("LEADER"));
    shop = Shop.on(Servers.POSTGRESQL, Servers.MARIADB).jpa(false)
        .set("orders.jdbc-url", urlOf(Servers.POSTGRESQL, postgresql) + "&sslmode=disable")
        .set("stock.jdbc-url", urlOf(Servers.MARIADB, mariadb))
        .set("orders.maximum-pool-size", 1).set("stock.maximum-pool-size", 1)
        .set("assent.coordinators", leader.address()).start();
  }

  private static String urlOf(Servers server, Relay relay) {
    return server.url.replace(server.address(), relay.address());
  }

  @AfterAll
  static void stop() throws Exception {
    for (AutoCloseable opened : List.of(shop, leader, mariadb, postgresql)) {
      opened.close();
    }
  }

  /** Returns the round trips to PostgreSQL and MariaDB, and the calls to the leader. */
  private static List<Object> transfer(boolean postgresqlFirst) {
    Runnable order = () -> shop.orders.update("UPDATE shop_account SET amount = amount + 1");
    Runnable stock = () -> shop.stock.update("UPDATE shop_item SET amount = amount + 1");
    List.of(postgresql, mariadb, leader).forEach(Relay::takeRequests);
    shop.transactional(() ->
        (postgresqlFirst ? List.of(order, stock) : List.of(stock, order)).forEach(Runnable::run));
    return List.of(postgresql.takeRequests().size(), mariadb.takeRequests().size(),
        leader.takeCalls());
  }

  /** Periodic checks and reports add to some transactions, so one must give this result. */
  private static void assertReaches(List<Object> expected, boolean postgresqlFirst) {
    Set<List<Object>> seen = new HashSet<>();
    for (int i = 0; i < 500 && !seen.contains(expected); i++) {
      seen.add(transfer(postgresqlFirst));
    }
    assertTrue(seen.contains(expected), seen::toString);
    assertEquals(Servers.POSTGRESQL.amounts("shop_account"), Servers.MARIADB.amounts("shop_item"));
  }

  /** Holds each of the two requests until the other has been sent. */
  private static CountDownLatch requireOverlap(String toPostgresql, String toMariadb) {
    CountDownLatch sent = new CountDownLatch(2);
    Relay.Hook meet = () -> {
      sent.countDown();
      assertTrue(sent.await(60, SECONDS), toPostgresql + " and " + toMariadb + " are sequential");
    };
    postgresql.before(toPostgresql, meet);
    mariadb.before(toMariadb, meet);
    return sent;
  }

  private static void assertOverlaps(boolean postgresqlFirst, String mariadbJoins) {
    List<CountDownLatch> steps = List.of(requireOverlap("pg_transform", mariadbJoins),
        requireOverlap("PREPARE TRANSACTION", "XA PREPARE"),
        requireOverlap("COMMIT PREPARED", "XA COMMIT"));
    transfer(postgresqlFirst);
    assertEquals(List.of(0L, 0L, 0L), steps.stream().map(CountDownLatch::getCount).toList());
  }

  @Test
  void sixAreSequentialIfPostgresqlIsFirst() {
    assertReaches(List.of(4, 4, List.of("Commit")), true);
    assertOverlaps(true, "XA START");
  }

  @Test
  void eightAreSequentialIfMariadbIsFirst() {
    assertReaches(List.of(4, 5, List.of("Begin", "Commit")), false);
    assertOverlaps(false, "assent_names (name, gid) VALUES (LEFT(");
  }
}
