package assent.internal.transaction;

import assent.internal.branch.ConnectionSource;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Predicts from its first statement whether a transaction will use several connections. It then
 * does not ask for one-phase commit, because a one-phase gtrid loses presumed abort.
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

  private final Set<Start> several = ConcurrentHashMap.newKeySet();

  /** Whether the last transaction with this start has used several connections. */
  boolean usedSeveral(Start start) {
    return several.contains(start);
  }

  void learn(Start start, boolean usedSeveral) {
    if (!usedSeveral) {
      several.remove(start);
    } else if (!several.contains(start)) {
      if (several.size() >= ENTRIES_MAX) {
        several.clear();
      }
      several.add(start);
    }
  }
}
