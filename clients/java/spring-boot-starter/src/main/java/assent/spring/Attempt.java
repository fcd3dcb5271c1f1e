package assent.spring;

import assent.internal.values.Causes;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** One run of a circuit breaker's work. After a timeout, its calls count as unanswered. */
final class Attempt {
  private static final ThreadLocal<Attempt> CURRENT = new ThreadLocal<>();

  private final Attempt outer = CURRENT.get();
  private final List<CarriedCall> calls = new ArrayList<>();
  private Throwable abandonedBy;
  private volatile Throwable ownError;

  /** Null outside a circuit breaker. */
  static Attempt current() {
    return CURRENT.get();
  }

  /** Runs the work on any thread. */
  <T> T run(Supplier<T> work) {
    Attempt before = CURRENT.get();
    CURRENT.set(this);
    try {
      return work.get();
    } catch (Throwable e) { // A proxy may throw a checked exception.
      ownError = e;
      throw e;
    } finally {
      CURRENT.set(before);
    }
  }

  synchronized void add(CarriedCall call) {
    calls.add(call);
    if (abandonedBy != null) {
      call.abandon(abandonedBy);
    }
    if (outer != null) {
      outer.add(call);
    }
  }

  /** Records the breaker's error. If the work threw it, the work has seen its calls' replies. */
  synchronized void noteFailure(Throwable error) {
    if (abandonedBy == null && Causes.of(error).noneMatch(cause -> cause == ownError)) {
      abandonedBy = error;
      calls.forEach(call -> call.abandon(error));
    }
  }
}
