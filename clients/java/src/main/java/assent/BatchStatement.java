package assent;

import assent.internal.values.Checks;

/** A statement of {@link AssentClient#batch}, and the resource on which it runs. */
public record BatchStatement(String resource, Sql sql) {
  /** Checks the values. */
  public BatchStatement {
    Checks.text("resource", resource, 1, 64);
    Checks.present("sql", sql);
  }
}
