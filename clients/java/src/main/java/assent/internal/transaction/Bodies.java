package assent.internal.transaction;

import assent.AbortedException;
import assent.AssentException;
import assent.InvalidRequestException;
import assent.Outcome;
import assent.Result;
import assent.Work;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.generated.ErrorTable.Phase;
import assent.internal.transport.Backoff;
import assent.internal.transport.Deadlines;
import assent.internal.values.Causes;
import io.grpc.Deadline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Runs the application's work in units, and retries it after transient errors. */
public final class Bodies {
  static final Duration PAUSE_MAX = Duration.ofSeconds(1);

  /** The work's value, and the outcome of its transaction. */
  public record Done<T>(T value, Result result) {}

  private Bodies() {}

  /** Each attempt runs in a new unit. */
  public static <T, E extends Exception> Done<T> retry(Cluster cluster, Supplier<RootUnit> units,
      Work<T, E> work, Duration retryFor) throws E {
    return cluster.shared.admission.inBody(() -> repeat(cluster, units, work, retryFor));
  }

  private static <T, E extends Exception> Done<T> repeat(Cluster cluster, Supplier<RootUnit> units,
      Work<T, E> work, Duration retryFor) throws E {
    Deadline giveUp = Deadlines.after(retryFor);
    Backoff backoff = new Backoff(PAUSE_MAX);
    while (true) {
      RootUnit unit = units.get();
      if (!(unit instanceof SnapshotUnit)) {
        if (unit instanceof TestModeUnit && isNested() && mayRunInOuter(cluster)) {
          return runInOuter(work);
        }
        refuseNesting();
      }
      try {
        return new Done<>(runIn(cluster, unit, work), unit.result);
      } catch (Exception error) {
        if (unit.state.phase() != UnitState.Phase.ABORTED || !isTransient(error, unit)
            || !backoff.pause(Duration.ZERO, giveUp, true)) {
          throw error;
        }
      }
    }
  }

  static <E extends Exception> String join(Cluster cluster, JoinUnit unit,
      Work<String, E> work) throws E {
    refuseNesting();
    return cluster.shared.admission.inBody(() -> {
      Optional<String> earlier = unit.register();
      return earlier.isPresent() ? earlier.get() : runIn(cluster, unit, tx -> {
        String value = work.call(tx);
        unit.setResult(value);
        return value;
      });
    });
  }

  private static boolean mayRunInOuter(Cluster cluster) {
    return cluster.boundary.mayBeInTransactionOfTest() || !cluster.shared.safeguards.apply(
        "AssentClient.run or join is called inside a transaction, which only the test mode allows");
  }

  /** The test mode: the work becomes part of a test's own transaction. */
  private static <T, E extends Exception> Done<T> runInOuter(Work<T, E> work) throws E {
    Unit outer = Unit.current();
    if (outer instanceof TestModeUnit test) {
      test.standInForAnother();
    }
    long messagesMark = outer.state.messages().mark();
    try {
      return new Done<>(work.call(outer.transaction()), new Result(outer.state.gtrid,
          Outcome.COMMITTED, true, List.of(), Replies.NO_ABORT, false));
    } catch (Throwable error) {
      outer.state.setRollbackOnly(messagesMark);
      throw error;
    }
  }

  private static boolean isNested() {
    return Unit.current() != null && !Unit.current().state.hasEnded();
  }

  /** A framework would keep using the outer transaction's sessions. */
  static void refuseNesting() {
    if (isNested()) {
      throw new InvalidRequestException("this thread is already in " + Unit.current() + ": use "
          + "AssentClient.current(), or suspend it with the TransactionManager first");
    }
  }

  private static <T, E extends Exception> T runIn(Cluster cluster, Unit unit, Work<T, E> work)
      throws E {
    Unit outer = Unit.current();
    try {
      Boundary.Begun begun =
          (unit instanceof SnapshotUnit ? Boundary.DIRECT : cluster.boundary).begin(unit);
      T value;
      try {
        value = work.call(unit.transaction());
        if (Unit.current() != unit) {
          throw new InvalidRequestException(unit + " was suspended, and was not resumed before "
              + "its work returned: call TransactionManager.resume");
        }
      } catch (Throwable error) {
        begun.rollBack().accept(error);
        throw error;
      }
      begun.finish().run();
      return value;
    } finally {
      Unit.swap(outer);
    }
  }

  private static boolean isTransient(Exception error, Unit unit) {
    AssentException ours = Causes.find(error, AssentException.class);
    if (ours != null) {
      return ours.retryable();
    }
    if (Causes.find(error, SQLException.class) == null) {
      return false;
    }
    // A lost connection counts only if it was enlisted: another one may have committed something.
    AbortedException failure = unit.own.failure(false);
    return failure != null && failure.retryable()
        || DatabaseErrors.isConflict(DatabaseErrors.classify(Phase.STATEMENT, error));
  }
}
