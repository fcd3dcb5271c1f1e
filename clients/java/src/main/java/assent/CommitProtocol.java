package assent;

/** Only two-phase commit supports the application's own connections. */
public enum CommitProtocol {
  TWO_PHASE,
  THREE_PHASE,
  /** Deprecated: it is requested as two-phase commit. */
  PARALLEL
}
