import jakarta.persistence.EntityManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.springframework.transaction.support.TransactionTemplate;
import shop.orders.Account;

/**
 * Prints the rates of one-database transactions with plain Spring Boot and with the starter, on one
 * thread. The two alternate, so that a change in the machine's speed affects both.
 */
public final class Benchmark {
  private static final Duration WARM_UP = Duration.ofSeconds(38);
  private static final int ROUNDS = 101;
  private static final Duration TURN = Duration.ofMillis(10);

  /** Transactions per second. */
  private record Round(double plain, double starter) {}

  private record Row(String name, boolean writes, Runnable plain, Runnable starter) {
    Round runRound() {
      return new Round(rate(plain), rate(starter));
    }
  }

  private Benchmark() {}

  public static void main(String[] arguments) {
    List.of(Servers.values()).forEach(Servers::reset);
    requireDurability(Servers.POSTGRESQL, "SELECT (current_setting('fsync') = 'on' "
        + "AND current_setting('synchronous_commit') = 'on')::int");
    requireDurability(Servers.MARIADB, "SELECT @@innodb_flush_log_at_trx_commit");
    List<Row> rows = new ArrayList<>();
    for (Servers server : Servers.values()) {
      for (boolean jpa : List.of(true, false)) {
        Shop plain = Shop.on(server).jpa(jpa).withoutStarter().start();
        Shop starter = Shop.on(server).jpa(jpa).start();
        for (boolean writes : List.of(false, true)) {
          rows.add(new Row(String.format("%-12s %-10s %-5s", jpa ? "JPA" : "JdbcTemplate", server,
              writes ? "write" : "read"), writes, transaction(plain, jpa, writes),
              transaction(starter, jpa, writes)));
        }
      }
    }
    warmUp(rows);
    for (Row row : rows) {
      List<Round> rounds = Stream.generate(row::runRound).limit(ROUNDS).toList();
      double plain = median(rounds, Round::plain);
      double starter = median(rounds, Round::starter);
      System.out.printf("%s  plain %6.0f/s  starter %6.0f/s  ratio %.2f%n", row.name(), plain,
          starter, starter / plain);
    }
  }

  private static double median(List<Round> rounds, ToDoubleFunction<Round> rate) {
    return rounds.stream().mapToDouble(rate).sorted().toArray()[rounds.size() / 2];
  }

  private static void requireDurability(Servers server, String query) {
    if (!server.query(query).equals(List.of(1))) {
      throw new IllegalStateException(server + " does not fsync its commits: " + query);
    }
  }

  private static Runnable transaction(Shop shop, boolean jpa, boolean writes) {
    TransactionTemplate template = shop.template();
    template.setReadOnly(!writes);
    Runnable method = jpa ? entityMethod(shop.entities(false), writes) : sqlMethod(shop, writes);
    return () -> template.executeWithoutResult(status -> method.run());
  }

  private static Runnable entityMethod(EntityManager entities, boolean writes) {
    return writes ? () -> entities.find(Account.class, 0).amount++
        : () -> entities.find(Account.class, 1);
  }

  private static Runnable sqlMethod(Shop shop, boolean writes) {
    return writes
        ? () -> shop.orders.update("UPDATE shop_account SET amount = amount + 1 WHERE id = ?", 0)
        : () -> shop.orders.queryForObject("SELECT amount FROM shop_account WHERE id = ?",
            int.class, 1);
  }

  /** The JIT compiler counts calls, and writes spend their time on fsync, so most are reads. */
  private static void warmUp(List<Row> rows) {
    for (long start = System.nanoTime(); System.nanoTime() - start < WARM_UP.toNanos();) {
      for (Row row : rows) {
        for (int i = row.writes() ? 2 : 100; i > 0; i--) {
          row.plain().run();
          row.starter().run();
        }
      }
    }
  }

  private static double rate(Runnable transaction) {
    long start = System.nanoTime();
    long elapsed;
    int count = 0;
    do {
      transaction.run();
      count++;
      elapsed = System.nanoTime() - start;
    } while (elapsed < TURN.toNanos());
    return count * 1e9 / elapsed;
  }
}
