package assent.internal.branch;

/** What a framework asks of a transaction's connections. A null isolation keeps the pool's. */
public record Modes(Integer isolation, boolean readOnly) {
  public static final Modes UNCHANGED = new Modes(null, false);
}
