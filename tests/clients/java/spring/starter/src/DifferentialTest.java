import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Generated programs behave alike without Assent, with it, and split in two. */
final class DifferentialTest {
  private static final long FIRST_SEED = variable("ASSENT_DIFFERENTIAL_SEED", 1);
  private static final long PROGRAMS = variable("ASSENT_DIFFERENTIAL_SEQUENCES", 30);

  private static long variable(String name, long byDefault) {
    return System.getenv(name) == null ? byDefault : Long.parseLong(System.getenv(name));
  }

  @ParameterizedTest
  @Timeout(value = 1, unit = TimeUnit.DAYS) // The number of programs has no limit.
  @CsvSource({"POSTGRESQL, true", "POSTGRESQL, false", "MARIADB, true", "MARIADB, false"})
  void theStarterChangesNothing(Servers server, boolean jpa) {
    try (Shop plain = Shop.on(server).jpa(jpa).withoutStarter().start();
        Shop whole = Shop.on(server).jpa(jpa).start();
        Shop guarded = Shop.on(server).jpa(jpa).set("assent.safeguards", true).start();
        Shop split = Shop.on(server, server).jpa(jpa).start()) {
      for (long seed = FIRST_SEED; seed < FIRST_SEED + PROGRAMS; seed++) {
        Program program = Program.generate(seed, jpa);
        Interpreter.Transcript expected = Interpreter.run(program, plain, server);
        assertEquals(expected, Interpreter.run(program, whole, server), () -> "one: " + program);
        assertEquals(expected, Interpreter.run(program, split, server), () -> "two: " + program);
        assertEquals(expected, Interpreter.run(program, guarded, server),
            () -> "safeguards: " + program);
      }
    }
  }

  @ParameterizedTest
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  @EnumSource
  void twoServicesBehaveAsOneApplication(Servers server) {
    try (Shop plain = Shop.on(server).withoutStarter().start();
        StockService stock = new StockService(server);
        Shop caller = Shop.on(server).set("assent.propagate-to", stock.address).start()) {
      for (long seed = FIRST_SEED; seed < FIRST_SEED + PROGRAMS; seed++) {
        Program program = Program.generateServices(seed);
        assertEquals(Interpreter.run(program, plain, server),
            Interpreter.run(program, caller, stock, server), program::toString);
      }
    }
  }

  @Test
  void underJtaNoUpdateIsLostAndASeededBugIsFound() {
    try (Shop plain = Shop.on(Servers.POSTGRESQL).withoutStarter().start();
        Shop jta = Shop.onJta().start();
        Shop faulty = Shop.onJta().set("seeded-bug", true).start()) {
      assertEquals(List.of(), seedsWithOtherRows(plain, jta));
      assertFalse(seedsWithOtherRows(plain, faulty).isEmpty());
    }
  }

  /** An early flush would end the session's auditing by Envers. */
  @Test
  void underJtaASessionOfOpenInViewIsFlushedOnlyAtTheCommit() {
    Servers.POSTGRESQL.reset();
    try (Shop jta = Shop.onJta().start()) {
      EntityManagerFactory factory = jta.context.getBean(EntityManagerFactory.class);
      try (EntityManager view = factory.createEntityManager()) {
        TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(view));
        jta.client().run(tx -> {
          jta.transactional(() -> jta.account(0).amount -= 10);
          jta.transactional(() -> jta.account(0).amount -= 20);
          assertEquals(100,
              jta.orders.queryForObject("SELECT amount FROM shop_account WHERE id = 0", int.class));
        });
      } finally {
        TransactionSynchronizationManager.unbindResource(factory);
      }
    }
    assertEquals(70, Servers.POSTGRESQL.amounts("shop_account").get(0));
  }

  private static List<Long> seedsWithOtherRows(Shop plain, Shop other) {
    return LongStream.rangeClosed(1, 15).boxed().filter(seed -> {
      Program program = Program.generateMethods(seed);
      Interpreter.Transcript expected = Interpreter.run(program, plain, Servers.POSTGRESQL);
      Interpreter.Transcript actual = Interpreter.run(program, other, Servers.POSTGRESQL);
      return !expected.accounts().equals(actual.accounts())
          || !expected.items().equals(actual.items());
    }).toList();
  }
}
