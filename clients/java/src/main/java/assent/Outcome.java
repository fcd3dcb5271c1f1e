package assent;

/** The outcome of a transaction. COMMITTED and ABORTED are final. */
public enum Outcome {
  /** Neither success nor failure. Query it again. */
  UNKNOWN,
  /** Every database keeps the change, or will as soon as it is reachable. */
  COMMITTED,
  /** No database keeps any change. */
  ABORTED,
  /** The coordinators no longer retain the outcome. Inspect the databases. */
  EXPIRED
}
