package assent;

/** No database keeps any change. A retry is safe. */
public class AbortedException extends AssentException {
  private static final long serialVersionUID = 1;

  private final Abort abort;

  public AbortedException(String message, String gtrid, Abort abort, boolean retryable,
      Throwable cause) {
    super(message, gtrid, retryable, cause);
    this.abort = abort;
  }

  public AbortedException(String gtrid, Abort abort, Throwable cause) {
    this((abort.resource().isEmpty() ? "" : abort.resource() + ": ") + abort.message(), gtrid,
        abort, abort.retryable(), cause);
  }

  public Abort abort() {
    return abort;
  }
}
