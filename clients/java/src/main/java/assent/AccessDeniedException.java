package assent;

/** The access policy does not allow the call. The message names the missing grant. */
public final class AccessDeniedException extends AssentException {
  private static final long serialVersionUID = 1;

  public AccessDeniedException(String message, String gtrid) {
    super(message, gtrid, false, null);
  }
}
