package assent;

/** Nothing was begun: no coordinator could be reached, or one is at a limit. */
public final class UnavailableException extends AbortedException {
  private static final long serialVersionUID = 1;

  public UnavailableException(String message, String gtrid, boolean retryable) {
    super(message, gtrid, new Abort(AbortCause.UNSPECIFIED, message), retryable, null);
  }
}
