package assent;

/** An active transaction, or an unfinished join, has this idempotency key. */
public final class KeyInUseException extends AssentException {
  private static final long serialVersionUID = 1;

  public KeyInUseException(String message, String gtrid) {
    super(message, gtrid, true, null);
  }
}
