package assent;

/** The base class of this library's exceptions. Only its subclasses imply an outcome. */
public class AssentException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String gtrid;
  private final boolean retryable;

  public AssentException(String message, String gtrid, boolean retryable, Throwable cause) {
    super(message, cause);
    this.gtrid = gtrid;
    this.retryable = retryable;
  }

  /** The transaction's id, or an empty string. */
  public String gtrid() {
    return gtrid;
  }

  /** Whether the error is transient, so that a retry in a new transaction may succeed. */
  public boolean retryable() {
    return retryable;
  }
}
