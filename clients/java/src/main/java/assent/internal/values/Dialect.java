package assent.internal.values;

/** The lexical rules of a database. */
public enum Dialect {
  POSTGRESQL,
  /** With standard_conforming_strings off. */
  POSTGRESQL_BACKSLASHES,
  MYSQL,
  /** With NO_BACKSLASH_ESCAPES. */
  MYSQL_NO_BACKSLASHES;

  boolean isMysql() {
    return this == MYSQL || this == MYSQL_NO_BACKSLASHES;
  }

  boolean hasBackslashEscapes() {
    return this == MYSQL || this == POSTGRESQL_BACKSLASHES;
  }
}
