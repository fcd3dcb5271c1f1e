package bank.parity;

import bank.beans.Propagations;
import bank.beans.Work;
import bank.transcript.Case;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import java.sql.Connection;
import java.util.concurrent.locks.ReentrantLock;
import javax.sql.DataSource;
import javax.transaction.Status;
import javax.transaction.SystemException;
import javax.transaction.TransactionManager;
import org.springframework.dao.DataAccessException;

/** The attributes readOnly, isolation and timeout. */
class AttributeCases implements Cases {
  private static final long POLL_MILLIS = 20;
  private static final long DEADLINE_GAP_MILLIS = 2;

  private final ReentrantLock beginning = new ReentrantLock();
  private final Propagations methods;
  private final Attributes attributes;
  private final TransactionManager jta;
  private final DataSource postgresql;

  AttributeCases(Propagations methods, Attributes attributes, TransactionManager jta,
      DataSource postgresql) {
    this.methods = methods;
    this.attributes = attributes;
    this.jta = jta;
    this.postgresql = postgresql;
  }

  @Override
  public void addTo(Transcript transcript) {
    transcript.add("readOnly reads", c -> {
      c.write("before");
      attributes.readOnly(() -> {
        new Callbacks(c, "inner").register();
        c.noteVisibleRows();
      });
    });
    transcript.add("readOnly writes", c -> attributes.readOnly(() -> c.write("inner")));
    transcript.add("isolation", c -> attributes.serializable(() -> c.write("inner")));
    transcript.add("timeout not reached", c -> attributes.withinOneHour(() -> c.write("inner")));
    transcript.add("timeout", c -> withinOneSecond(() -> writeAndExpire(c)));
    transcript.add("timeout then write", c -> withinOneSecond(() -> {
      writeAndExpire(c);
      writeUnlessExpired(c, "late");
    }));
    transcript.add("timeout then first write", c -> withinOneSecond(() -> {
      awaitExpiry();
      c.write("late");
    }));
    transcript.add("timeout of inner", c -> methods.required(() -> {
      c.write("before");
      c.catching(() -> withinOneSecond(() -> writeAndExpire(c)));
      c.write("after");
    }));
    // JdbcTemplate reads this at its first error, and loses its error codes if that fails.
    transcript.add("timeout then metadata", c -> {
      try (Connection connection = postgresql.getConnection()) {
        withinOneSecond(() -> {
          awaitExpiry();
          c.note(connection.getMetaData().getDatabaseProductName());
        });
      }
    });
    // The second transaction outlives the third, so it would expire if it inherited the timeout.
    transcript.add("timeout is not inherited", c -> {
      c.catching(() -> withinOneSecond(this::awaitExpiry));
      methods.required(() -> {
        c.catching(() -> withinOneSecond(this::awaitExpiry));
        c.write("after");
      });
    });
  }

  /** Begins one at a time: Bitronix drops a timeout due in the same millisecond as another. */
  private void withinOneSecond(Work work) throws Exception {
    beginning.lock();
    try {
      attributes.withinOneSecond(() -> {
        Thread.sleep(DEADLINE_GAP_MILLIS);
        beginning.unlock();
        work.run();
      });
    } finally {
      if (beginning.isHeldByCurrentThread()) {
        beginning.unlock();
      }
    }
  }

  private void writeAndExpire(Case c) throws Exception {
    new Callbacks(c, "inner").register();
    writeUnlessExpired(c, "inner");
    awaitExpiry();
  }

  /** After the timeout, which may come at any moment, a write may fail at once or at the commit. */
  private void writeUnlessExpired(Case c, String label) throws SystemException {
    try {
      c.write(label);
    } catch (DataAccessException e) {
      if (isActive()) {
        throw e;
      }
    }
  }

  private void awaitExpiry() throws Exception {
    while (isActive()) {
      Thread.sleep(POLL_MILLIS);
    }
  }

  private boolean isActive() throws SystemException {
    return jta.getStatus() == Status.STATUS_ACTIVE;
  }
}
