package assent;

/** The wait for a named lock timed out. */
public final class LockNotAvailableException extends AbortedException {
  private static final long serialVersionUID = 1;

  public LockNotAvailableException(String message, String gtrid) {
    super(gtrid, new Abort(AbortCause.BRANCH_VOTED_NO, "", BranchCause.LOCK_TIMEOUT, "", message),
        null);
  }
}
