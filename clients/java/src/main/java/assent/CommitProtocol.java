package assent;

/** Only two-phase commit supports the application's own connections. */
public enum CommitProtocol {
  TWO_PHASE,
  THREE_PHASE,
  /** Deprecated: current coordinators run two phases for it. */
  PARALLEL
}
