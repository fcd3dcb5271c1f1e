package assent;

/**
 * A branch was ended outside Assent, so the databases may disagree. Do not retry: inspect the
 * transaction with {@code assentctl show}, and check the data.
 */
public final class HeuristicException extends AssentException {
  private static final long serialVersionUID = 1;

  private final boolean rolledBack;

  public HeuristicException(String message, String gtrid, boolean rolledBack, Throwable cause) {
    super(message, gtrid, false, cause);
    this.rolledBack = rolledBack;
  }

  /** Whether every branch is known to be rolled back, although the decision was to commit. */
  public boolean rolledBack() {
    return rolledBack;
  }
}
