package assent.internal.values;

/** Splits SQL into words, quoted texts and single characters, in linear time. Skips comments. */
final class Lexer {
  private final String sql;
  private final Dialect dialect;
  private int start;
  private int end;

  Lexer(String sql, Dialect dialect) {
    this.sql = sql;
    this.dialect = dialect;
  }

  /** Moves to the next token; false at the end of the text. */
  boolean next() {
    do {
      start = end;
      end = start < sql.length() ? endOfBlank(start) : start;
    } while (end > start);
    if (start == sql.length()) {
      return false;
    }
    end = endOfToken();
    return true;
  }

  int start() {
    return start;
  }

  String token() {
    return sql.substring(start, end);
  }

  private int endOfBlank(int at) {
    char first = sql.charAt(at);
    boolean mysql = dialect.isMysql();
    if (first <= ' ') {
      return at + 1;
    }
    if (sql.startsWith("--", at) && (!mysql || charAt(at + 2) <= ' ') || mysql && first == '#') {
      return skip(at, c -> c != '\n' && (mysql || c != '\r'));
    }
    if (!mysql) {
      return sql.startsWith("/*", at) ? endOfNestedComment(at) : at;
    }
    // The server executes the contents of these comments.
    if (sql.startsWith("/*!", at) || sql.startsWith("/*M!", at)) {
      return skip(sql.indexOf('!', at) + 1, Character::isDigit);
    }
    if (sql.startsWith("*/", at) && charAt(at + 2) != '*') {
      return at + 2;
    }
    return sql.startsWith("/*", at) ? after("*/", at + 2) : at;
  }

  private int endOfNestedComment(int from) {
    int depth = 0;
    int at = from;
    do {
      int edge = sql.startsWith("/*", at) ? 1 : sql.startsWith("*/", at) ? -1 : 0;
      depth += edge;
      at += edge == 0 ? 1 : 2;
    } while (depth > 0 && at < sql.length());
    return at;
  }

  private int endOfToken() {
    char first = sql.charAt(start);
    boolean mysql = dialect.isMysql();
    if (first == '\'') {
      return endOfQuote(start, dialect.hasBackslashEscapes());
    }
    if (first == '"' || mysql && first == '`') {
      return endOfQuote(start, dialect == Dialect.MYSQL && first == '"');
    }
    if (!mysql && (first == 'e' || first == 'E') && charAt(start + 1) == '\'') {
      return endOfEscapeString(start + 1);
    }
    if (!mysql && first == '$' && !Character.isDigit(charAt(start + 1))) {
      int tagEnd = skip(start + 1, Lexer::isWordPart);
      if (charAt(tagEnd) == '$') {
        return after(sql.substring(start, tagEnd + 1), tagEnd + 1);
      }
    }
    if (first == '?' && charAt(start + 1) == '?') {
      return start + 2;
    }
    return isWordPart(first) ? skip(start, c -> isWordPart(c) || c == '$') : start + 1;
  }

  /** Another quote after white space continues the string, or is a syntax error. */
  private int endOfEscapeString(int open) {
    int closed;
    int next = open;
    do {
      closed = endOfQuote(next, true);
      next = closed;
      while (next < sql.length() && endOfBlank(next) > next) {
        next = endOfBlank(next);
      }
    } while (charAt(next) == '\'');
    return closed;
  }

  private int endOfQuote(int open, boolean backslashes) {
    char quote = sql.charAt(open);
    for (int at = open + 1; at < sql.length(); at++) {
      char c = sql.charAt(at);
      if (c == quote && charAt(at + 1) != quote) {
        return at + 1;
      }
      if (c == quote || backslashes && c == '\\') {
        at++;
      }
    }
    return sql.length();
  }

  private int after(String closing, int from) {
    int at = sql.indexOf(closing, from);
    return at < 0 ? sql.length() : at + closing.length();
  }

  private int skip(int from, java.util.function.IntPredicate skipped) {
    int at = from;
    while (at < sql.length() && skipped.test(sql.charAt(at))) {
      at++;
    }
    return at;
  }

  private char charAt(int at) {
    return at < sql.length() ? sql.charAt(at) : '\0';
  }

  static boolean isWordPart(int c) {
    return c >= 0x80 || c == '_' || Character.isLetterOrDigit(c);
  }
}
