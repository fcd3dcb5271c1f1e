package assent;

/** The transaction may have committed. Do not repeat the work: call AssentClient.resolve. */
public final class OutcomeUnknownException extends AssentException {
  private static final long serialVersionUID = 1;

  public OutcomeUnknownException(String message, String gtrid) {
    super(message, gtrid, false, null);
  }
}
