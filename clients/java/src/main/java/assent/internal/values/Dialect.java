package assent.internal.values;

/** The lexical rules of a database. */
public enum Dialect {
  POSTGRESQL,
  /** With standard_conforming_strings off. */
  POSTGRESQL_BACKSLASHES,
  MYSQL
}
