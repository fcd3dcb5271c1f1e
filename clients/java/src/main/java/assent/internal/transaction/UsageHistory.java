package assent.internal.transaction;

import assent.internal.branch.ConnectionSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Predicts the data sources of a transaction from its first statement. Only connections that Begin
 * registers can vote without their agents, and JDBC reveals them one at a time.
 */
final class UsageHistory {
  private static final int ENTRIES_MAX = 4096;
  private static final int PREFIX_MAX = 200;

  /** A first statement, up to its first literal. */
  record Start(ConnectionSource source, String sqlPrefix) {
    static Start of(ConnectionSource source, String sql) {
      int end = 0;
      for (int max = Math.min(sql.length(), PREFIX_MAX); end < max; end++) {
        char c = sql.charAt(end);
        boolean inName = end > 0 && Character.isJavaIdentifierPart(sql.charAt(end - 1));
        if (c == '\'' || Character.isDigit(c) && !inName) {
          break;
        }
      }
      return new Start(source, sql.substring(0, end));
    }
  }

  private final Map<Start, List<ConnectionSource>> used = new ConcurrentHashMap<>();

  /** What the last transaction with this start has used. */
  List<ConnectionSource> predict(Start start) {
    return used.getOrDefault(start, List.of());
  }

  void learn(Start start, List<ConnectionSource> sources) {
    if (!sources.equals(used.get(start))) {
      if (used.size() >= ENTRIES_MAX) {
        used.clear();
      }
      used.put(start, sources);
    }
  }
}
