package assent.internal.transaction;

/** Work that a framework commits or rolls back: a unit, or a transaction inside a call. */
public interface Demarcated {
  /** Throws unless the work is committed or kept for the caller's commit. */
  void finish();

  /** The error may be null. */
  void rollBack(Throwable error);

  /** Whether an error has already ruled out the commit. */
  boolean hasFailed();

  UnitState.Phase phase();
}
