package assent.internal.values;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds transaction control statements and untracked reads in SQL text. */
public final class Screening {
  private static final Pattern PLAIN =
      Pattern.compile("(?i)\\s*+(?:SELECT|INSERT|UPDATE|DELETE|WITH)\\b");
  private static final Pattern MAYBE_UNTRACKED = Pattern.compile("(?i)NOTHING|LO_|AGAINST");
  private static final Set<String> NOISE = Set.of("WORK", "TRANSACTION", ",");
  private static final Pattern ROUTINE =
      Pattern.compile("CREATE (OR REPLACE )?(FUNCTION|PROCEDURE)\\b");
  private static final Pattern ESCAPE = Pattern.compile("''|\\\\.", Pattern.DOTALL);
  private static final Set<String> READS =
      Set.of("SELECT", "WITH", "VALUES", "TABLE", "SHOW", "EXPLAIN", "DESCRIBE", "DESC", "(");
  private static final Set<String> WRITES =
      Set.of("INSERT", "UPDATE", "DELETE", "MERGE", "REPLACE", "INTO", "CREATE", "EXECUTE");
  private static final int NESTING_MAX = 8;

  /** FORBIDDEN is transaction control that has no equivalent in savepoints. */
  public enum Kind { OTHER, BEGIN, COMMIT, ROLLBACK, SAVEPOINT, ROLLBACK_TO, FORBIDDEN }

  /** The argument is a savepoint's name, the modes of BEGIN, or a forbidden statement's start. */
  public record Command(Kind kind, String argument) {}

  private Screening() {}

  /** A quick test for one statement that is no transaction control, in any dialect. */
  public static boolean isPlain(String sql) {
    return sql.indexOf(';') < 0 && PLAIN.matcher(sql).lookingAt();
  }

  /** One entry for each statement of the text. */
  public static List<Command> commands(String sql, Dialect dialect) {
    List<Command> found = new ArrayList<>();
    forEachStatement(sql, dialect, words -> found.add(classify(words, dialect.isMysql())));
    return found;
  }

  /**
   * Whether all its statements are queries, however the server treats backslashes. Of the functions
   * that write, it knows only Assent's.
   */
  public static boolean onlyReads(String sql, boolean mysql) {
    List<Boolean> reads = new ArrayList<>();
    for (Dialect dialect : Dialect.values()) {
      if (dialect.isMysql() == mysql) {
        forEachStatement(sql, dialect, words -> reads.add(isRead(words)));
      }
    }
    return !reads.contains(false);
  }

  private static boolean isRead(List<String> words) {
    for (int i = 1; i < words.size() && !words.get(0).equals("SHOW"); i++) {
      String word = words.get(i);
      boolean call = i + 1 < words.size() && words.get(i + 1).equals("(");
      boolean lock = word.equals("UPDATE") && Set.of("FOR", "KEY").contains(words.get(i - 1));
      boolean function = call && (word.equals("INSERT") || word.equals("REPLACE"));
      if (WRITES.contains(word) && !lock && !function || call && word.startsWith("ASSENT_")) {
        return false;
      }
    }
    return READS.contains(words.get(0));
  }

  /** MariaDB and MySQL: whether the findings depend on NO_BACKSLASH_ESCAPES. */
  public static boolean dependsOnSqlMode(String sql, boolean serializable) {
    if (sql.indexOf('\\') < 0) {
      return false;
    }
    Dialect other = Dialect.MYSQL_NO_BACKSLASHES;
    return !isPlain(sql) && !control(sql, Dialect.MYSQL).equals(control(sql, other))
        || serializable
            && !whyNotSerializable(sql, Dialect.MYSQL).equals(whyNotSerializable(sql, other));
  }

  static List<Command> control(String sql, Dialect dialect) {
    return commands(sql, dialect).stream().filter(one -> one.kind() != Kind.OTHER).toList();
  }

  private static void forEachStatement(String sql, Dialect dialect, Consumer<List<String>> action) {
    List<String> words = new ArrayList<>();
    boolean inFunction = false; // In BEGIN ATOMIC ... END, a semicolon ends no statement.
    for (Lexer lexer = new Lexer(sql, dialect); lexer.next();) {
      String token = lexer.token().toUpperCase(Locale.ROOT);
      String previous = words.isEmpty() ? "" : words.get(words.size() - 1);
      if (token.equals("ATOMIC") && previous.equals("BEGIN") && words.size() > 4
          && ROUTINE.matcher(String.join(" ", words.subList(0, 4))).lookingAt()) {
        inFunction = true;
      } else if (token.equals("END") && (previous.equals(";") || previous.equals("ATOMIC"))) {
        inFunction = false;
      }
      if (inFunction || !token.equals(";")) {
        words.add(token);
      } else if (!words.isEmpty()) {
        action.accept(words);
        words.clear();
      }
    }
    if (!words.isEmpty()) {
      action.accept(words);
    }
  }

  private static Command classify(List<String> words, boolean mysql) {
    String first = words.get(0);
    String firstTwo = String.join(" ", words.subList(0, Math.min(2, words.size())));
    String rest = words.stream().limit(12).skip(1).filter(word -> !NOISE.contains(word))
        .collect(Collectors.joining(" "));
    if (first.equals("SAVEPOINT") || first.equals("ROLLBACK") && rest.startsWith("TO ")) {
      return new Command(first.equals("SAVEPOINT") ? Kind.SAVEPOINT : Kind.ROLLBACK_TO,
          words.get(words.size() - 1).replaceAll("^[\"`]|[\"`]$", ""));
    }
    // In MariaDB, END and a BEGIN with more words belong to compound statements.
    if (first.equals("BEGIN") && (!mysql || rest.isEmpty())
        || firstTwo.equals("START TRANSACTION")) {
      return new Command(Kind.BEGIN, rest);
    }
    boolean commits = first.equals("COMMIT") || first.equals("END") && !mysql;
    boolean ends = commits || first.equals("ROLLBACK") || first.equals("ABORT");
    if (ends && (rest.isEmpty() || rest.equals("AND NO CHAIN"))) {
      return new Command(commits ? Kind.COMMIT : Kind.ROLLBACK, "");
    }
    if (ends || firstTwo.equals("PREPARE TRANSACTION")
        || first.equals("XA") && !rest.startsWith("RECOVER")) {
      return new Command(Kind.FORBIDDEN, firstTwo);
    }
    return new Command(Kind.OTHER, "");
  }

  /** Finds the reads that the database's SERIALIZABLE does not track, as the agents do. */
  public static Optional<String> whyNotSerializable(String sql, Dialect dialect) {
    Set<String> reasons = new LinkedHashSet<>();
    findUntracked(sql, dialect, 0, reasons);
    return reasons.stream().findFirst();
  }

  private static void findUntracked(String sql, Dialect dialect, int depth, Set<String> reasons) {
    if (!MAYBE_UNTRACKED.matcher(sql).find()) {
      return;
    }
    forEachStatement(sql, dialect, words -> {
      if (dialect.isMysql()) {
        if (words.contains("MATCH") && has(words, "AGAINST", "(")) {
          reasons.add("a full-text search is not isolated: search outside this transaction, then "
              + "read the rows by key");
        }
      } else if (has(words, "ON", "CONFLICT") && has(words, "DO", "NOTHING")) {
        reasons.add("ON CONFLICT DO NOTHING is not serializable, because it does not lock the "
            + "existing row: use ON CONFLICT (key) DO UPDATE SET key = EXCLUDED.key WHERE false");
      } else if (Stream.of("LO_GET", "LO_OPEN", "LO_EXPORT").anyMatch(f -> has(words, f, "("))) {
        reasons.add(
            "reading a large object is not serializable: use a bytea column, or a snapshot");
      } else if (words.get(0).equals("DO") && depth < NESTING_MAX) {
        words.forEach(word -> findUntracked(contents(word, dialect), dialect, depth + 1, reasons));
      }
    });
  }

  /** The text of a string constant in upper case; empty for any other token. */
  private static String contents(String token, Dialect dialect) {
    if (token.startsWith("$")) {
      return token.substring(Math.max(1, token.indexOf('$', 1) + 1));
    }
    if (!token.startsWith("'") && !token.startsWith("E'")) {
      return "";
    }
    String text = token.substring(token.indexOf('\'') + 1);
    if (token.startsWith("'") && !dialect.hasBackslashEscapes()) {
      return text.replace("''", "'");
    }
    return ESCAPE.matcher(text).replaceAll(escape -> switch (escape.group().charAt(1)) {
      case 'N', 'R' -> "\n";
      case 'T', 'F' -> " ";
      default -> Matcher.quoteReplacement(escape.group().substring(1));
    });
  }

  private static boolean has(List<String> words, String first, String second) {
    return Collections.indexOfSubList(words, List.of(first, second)) >= 0;
  }
}
