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
  private static final Set<String> READS = Set.of("SELECT", "WITH", "VALUES", "TABLE", "SHOW",
      "EXPLAIN", "DESCRIBE", "DESC", "(", "RELEASE");
  /** They write or lock, unless they name a function. */
  private static final Set<String> WRITES = Set.of("INSERT", "UPDATE", "DELETE", "MERGE", "REPLACE",
      "INTO", "CREATE", "EXECUTE", "LOCK");
  /** Keywords that may precede a parenthesis, and built-in functions that change no data. */
  private static final Set<String> PURE_CALLS = Set.of("""
      SELECT FROM JOIN ON WHERE AND OR NOT IN ANY AS EXISTS WITH MATERIALIZED UNION INTERSECT EXCEPT
      ALL DISTINCT LATERAL USING BY HAVING OVER FILTER GROUP CASE WHEN THEN ELSE LIKE ILIKE BETWEEN
      LIMIT OFFSET VALUES ROW ARRAY MATCH AGAINST COUNT SUM MIN MAX AVG COALESCE CAST IF IFNULL
      NULLIF GREATEST LEAST ABS ROUND FLOOR CEIL MOD LOWER UPPER LENGTH CHAR_LENGTH CHARACTER_LENGTH
      TRIM SUBSTRING SUBSTR POSITION LOCATE REPLACE CONCAT CONCAT_WS CONVERT CHAR VARCHAR DECIMAL
      NUMERIC NOW CURRENT_TIMESTAMP DATE DATE_TRUNC DATE_FORMAT TO_CHAR EXTRACT ROW_NUMBER RANK
      DENSE_RANK UNNEST ARRAY_AGG STRING_AGG GROUP_CONCAT TO_JSON TO_JSONB ROW_TO_JSON
      VERSION DATABASE SCHEMA USER CURRENT_USER CONNECTION_ID CURRENT_SCHEMA CURRENT_SCHEMAS
      CURRENT_DATABASE CURRENT_SETTING SET_CONFIG PG_BACKEND_PID PG_IS_IN_RECOVERY
      """.split("\\s+"));
  private static final Pattern PURE_JSON_CALL = Pattern.compile(
      "JSONB?_(AGG|ARRAY|ARRAYAGG|OBJECT|BUILD_ARRAY|BUILD_OBJECT|EXTRACT|UNQUOTE|CONTAINS)");
  /** After these, a name with parentheses is a type, or an alias with its columns. */
  private static final Set<String> BEFORE_ALIAS = Set.of("AS", "WITH", "RECURSIVE");
  private static final int NESTING_MAX = 8;

  /** FORBIDDEN is transaction control that has no equivalent in savepoints. */
  public enum Kind { OTHER, BEGIN, COMMIT, ROLLBACK, SAVEPOINT, ROLLBACK_TO, FORBIDDEN }

  /** The argument is a savepoint's name, the modes of BEGIN, or a forbidden statement's start. */
  public record Command(Kind kind, String argument) {
    /** RELEASE is the only statement of the kind OTHER that has an argument. */
    public boolean releasesSavepoint() {
      return kind == Kind.OTHER && !argument.isEmpty();
    }
  }

  private Screening() {}

  /** A quick test for one statement that is not transaction control, in any dialect. */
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
   * Whether it has only transaction control, and queries that take no lock and call only well-known
   * functions, however the server treats backslashes.
   */
  public static boolean onlyReads(String sql, boolean mysql) {
    List<Boolean> reads = new ArrayList<>();
    for (Dialect dialect : Dialect.values()) {
      if (dialect.isMysql() == mysql) {
        forEachStatement(sql, dialect, words -> reads.add(isRead(words, mysql)));
      }
    }
    return !reads.contains(false);
  }

  private static boolean isRead(List<String> words, boolean mysql) {
    Kind kind = classify(words, mysql).kind();
    if (kind != Kind.OTHER) {
      return kind != Kind.FORBIDDEN;
    }
    for (int i = 1; i < words.size() && !words.get(0).equals("SHOW"); i++) {
      String word = words.get(i);
      String previous = words.get(i - 1);
      boolean call = i + 1 < words.size() && words.get(i + 1).equals("(");
      if (call ? !isPureCall(previous, word) : WRITES.contains(word)) {
        return false;
      }
    }
    return READS.contains(words.get(0)) && !has(words, "FOR", "SHARE")
        && !has(words, "KEY", "SHARE") && !has(words, "VALUE", "FOR"); // MariaDB's nextval.
  }

  private static boolean isPureCall(String previous, String token) {
    char first = token.charAt(0);
    boolean name = Lexer.isWordPart(first) || first == '"' || first == '`';
    return !name || PURE_CALLS.contains(token) || PURE_JSON_CALL.matcher(token).matches()
        || BEFORE_ALIAS.contains(previous);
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
    boolean inFunction = false; // In BEGIN ATOMIC ... END, a semicolon does not end the statement.
    for (Lexer lexer = new Lexer(sql, dialect); lexer.next();) {
      String token = lexer.token().toUpperCase(Locale.ROOT);
      String previous = words.isEmpty() ? "" : words.getLast();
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
          savepointOf(words));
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
    return new Command(Kind.OTHER, first.equals("RELEASE") ? savepointOf(words) : "");
  }

  private static String savepointOf(List<String> words) {
    return words.getLast().replaceAll("^[\"`]|[\"`]$", "");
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
