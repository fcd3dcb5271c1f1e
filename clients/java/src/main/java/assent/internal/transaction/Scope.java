package assent.internal.transaction;

/** Associates threads with units. It spans all clients, so that mixing two can be detected. */
public final class Scope {
  /** Is told when the calling thread's association with a unit of one client changes. */
  public interface Listener {
    void entered(Unit unit);

    void left();
  }

  private static final ThreadLocal<Unit> CURRENT = new ThreadLocal<>();

  private Scope() {}

  /** Null if the thread has none. */
  public static Unit current() {
    return CURRENT.get();
  }

  /** Suspends the thread's unit, and associates the given one, which may be null. */
  public static Unit swap(Unit unit) {
    Unit previous = CURRENT.get();
    if (previous != unit) {
      if (previous != null) {
        previous.threads.decrementAndGet();
        previous.cluster.scopeListeners.forEach(Listener::left);
      }
      if (unit != null) {
        unit.threads.incrementAndGet();
        if (unit.isDemarcatedByJta()) {
          unit.owner = Thread.currentThread();
        }
        unit.cluster.scopeListeners.forEach(listener -> listener.entered(unit));
      }
      CURRENT.set(unit);
    }
    return previous;
  }
}
