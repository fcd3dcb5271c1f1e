package assent;

/** The call is invalid. The message names the value and the remedy. */
public final class InvalidRequestException extends AssentException {
  private static final long serialVersionUID = 1;

  public InvalidRequestException(String message) {
    this(message, null);
  }

  public InvalidRequestException(String message, Throwable cause) {
    super(message, "", false, cause);
  }
}
