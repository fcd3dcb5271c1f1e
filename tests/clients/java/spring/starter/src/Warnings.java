import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Observes the client's log. */
final class Warnings {
  private Warnings() {}

  /** Counts those that contain the text. The work must not start an application. */
  static long during(String text, Runnable work) {
    List<String> warnings = new CopyOnWriteArrayList<>();
    Logger log = Logger.getLogger("assent");
    Level usual = log.getLevel();
    log.setLevel(Level.WARNING);
    log.setFilter(entry -> !warnings.add(entry.getMessage()));
    try {
      work.run();
    } finally {
      log.setFilter(null);
      log.setLevel(usual);
    }
    return warnings.stream().filter(warning -> warning.contains(text)).count();
  }
}
