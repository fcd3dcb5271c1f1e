package bank.hibernate;

import bank.beans.Boundary;
import bank.transcript.Case;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import java.util.List;
import java.util.function.Supplier;
import org.hibernate.Session;

/** Work with the current sessions of two session factories. It never flushes unless it says so. */
class SessionCases implements Cases {
  private final String prefix;
  private final Boundary transaction;
  private final List<Supplier<Session>> factories;

  /** The boundary must run its work in a new transaction, and suspend any current one. */
  SessionCases(String prefix, Boundary transaction, Supplier<Session> postgresql,
      Supplier<Session> mariadb) {
    this.prefix = prefix;
    this.transaction = transaction;
    this.factories = List.of(postgresql, mariadb);
  }

  @Override
  public void addTo(Transcript transcript) {
    transcript.add(prefix + "flush at commit", c -> transaction.call(() -> save(c, "first")));
    transcript.add(prefix + "rollback after flush", c -> transaction.call(() -> {
      save(c, "first");
      flush();
      throw new IllegalArgumentException();
    }));
    transcript.add(prefix + "query", c -> transaction.call(() -> {
      save(c, "first");
      factories.forEach(factory -> c.note("counts " + count(c, factory)));
    }));
    transcript.add(prefix + "dirty checking", c -> {
      transaction.call(() -> save(c, "first"));
      transaction.call(() -> factories.forEach(factory -> load(c, factory).setLabel("changed")));
    });
    transcript.add(prefix + "inner commits", c -> transaction.call(() -> {
      save(c, "before");
      flush();
      transaction.call(() -> save(c, "inner"));
      save(c, "after");
      flush();
      throw new IllegalArgumentException();
    }));
    transcript.add(prefix + "inner rolls back", c -> transaction.call(() -> {
      save(c, "before");
      flush();
      c.catching(() -> transaction.call(() -> {
        save(c, "inner");
        flush();
        throw new IllegalArgumentException();
      }));
      save(c, "after");
    }));
    addFailures(transcript, " in postgresql", factories.get(0));
    addFailures(transcript, " in mariadb", factories.get(1));
  }

  private void addFailures(Transcript transcript, String suffix, Supplier<Session> failing) {
    transcript.add(prefix + "flush fails" + suffix, c -> {
      transaction.call(() -> save(c, "first"));
      transaction.call(() -> {
        save(c, "second");
        failing.get().persist(new Mark(c, "first"));
      });
    });
    transcript.add(prefix + "stale version" + suffix, c -> {
      transaction.call(() -> save(c, "first"));
      transaction.call(() -> {
        save(c, "second");
        Mark stale = load(c, failing);
        transaction.call(() -> load(c, failing).setLabel("winner"));
        stale.setLabel("loser");
      });
    });
  }

  private void save(Case c, String label) {
    factories.forEach(factory -> factory.get().persist(new Mark(c, label)));
  }

  private void flush() {
    factories.forEach(factory -> factory.get().flush());
  }

  private static Mark load(Case c, Supplier<Session> factory) {
    return (Mark) factory.get().get(Mark.class, c.id("first"));
  }

  private static Object count(Case c, Supplier<Session> factory) {
    return factory.get().createQuery("select count(*) from Mark where owner = :name")
        .setParameter("name", c.name()).uniqueResult();
  }
}
