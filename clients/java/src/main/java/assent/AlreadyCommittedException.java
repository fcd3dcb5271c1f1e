package assent;

/** A transaction with this idempotency key has already committed; gtrid() names it. */
public final class AlreadyCommittedException extends AssentException {
  private static final long serialVersionUID = 1;

  public AlreadyCommittedException(String message, String gtrid) {
    super(message, gtrid, false, null);
  }
}
