package assent;

/** The lease of a named lock expired while the lock was in use. */
public final class LockLostException extends AssentException {
  private static final long serialVersionUID = 1;

  public LockLostException(String message, String gtrid) {
    super(message, gtrid, false, null);
  }
}
