package assent.internal.values;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The setting for the rules that could change a program of 0.4.0 (clients.md 12). */
public final class Safeguards {
  private final boolean on;
  private final Set<String> warned = ConcurrentHashMap.newKeySet();

  public Safeguards(boolean option) {
    on = Environment.safeguards() || option;
  }

  public boolean areOn() {
    return on;
  }

  /**
   * Whether the rule against this hazard applies. If not, logs the hazard once, so its text must
   * not vary.
   */
  public boolean apply(String hazard) {
    if (!on && warned.add(hazard)) {
      System.getLogger("assent").log(System.Logger.Level.WARNING, hazard + ". To prevent this, "
          + "set the client's option safeguards (assent.safeguards in Spring Boot) or "
          + Environment.SAFEGUARDS + "=1");
    }
    return on;
  }
}
