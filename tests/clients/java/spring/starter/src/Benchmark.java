import java.util.List;

/**
 * Benchmark SECONDS prints the rate of one-database transactions with the starter, relative to
 * plain Spring Boot. It needs only the databases of {@link Servers}. The two applications take
 * turns, so that a change in the machine's speed affects both.
 */
public final class Benchmark {
  private static final int TURN = 200;

  private Benchmark() {}

  public static void main(String[] arguments) {
    long nanos = Long.parseLong(arguments[0]) * 1_000_000_000;
    for (Servers server : Servers.values()) {
      server.reset();
      try (Shop plain = Shop.on(server).withoutStarter().start();
          Shop starter = Shop.on(server).start()) {
        for (boolean writes : List.of(false, true)) {
          compare(plain, starter, writes, nanos); // Warms the JVM up.
          double[] rates = compare(plain, starter, writes, nanos);
          System.out.printf("%s %s: plain %.0f/s, starter %.0f/s, ratio %.2f%n", server,
              writes ? "write" : "read", rates[0], rates[1], rates[1] / rates[0]);
        }
      }
    }
  }

  private static double[] compare(Shop plain, Shop starter, boolean writes, long nanos) {
    long plainNanos = 0;
    long starterNanos = 0;
    double count = 0;
    while (plainNanos + starterNanos < nanos) {
      plainNanos += turn(plain, writes);
      starterNanos += turn(starter, writes);
      count += TURN;
    }
    return new double[] {count * 1e9 / plainNanos, count * 1e9 / starterNanos};
  }

  private static long turn(Shop shop, boolean writes) {
    long start = System.nanoTime();
    for (int i = 0; i < TURN; i++) {
      shop.transactional(one -> one.setReadOnly(!writes),
          () -> shop.account(0).amount += writes ? 1 : 0);
    }
    return System.nanoTime() - start;
  }
}
