package assent;

/** A statement of {@link Transaction#tryExecute} was undone. The transaction stays active. */
public final class StatementException extends AssentException {
  private static final long serialVersionUID = 1;

  private final Abort details;

  public StatementException(String gtrid, Abort details) {
    super(details.resource() + ": " + details.message(), gtrid, details.retryable(), null);
    this.details = details;
  }

  /** The database's error. */
  public Abort details() {
    return details;
  }
}
