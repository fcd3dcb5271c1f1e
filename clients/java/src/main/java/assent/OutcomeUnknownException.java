package assent;

/** The transaction may have committed. Do not repeat the work: call AssentClient.resolve. */
public final class OutcomeUnknownException extends AssentException {
  private static final long serialVersionUID = 1;

  public OutcomeUnknownException(String message, String gtrid) {
    this(message, gtrid, null);
  }

  public OutcomeUnknownException(String message, String gtrid, Throwable cause) {
    super(message, gtrid, false, cause);
  }
}
