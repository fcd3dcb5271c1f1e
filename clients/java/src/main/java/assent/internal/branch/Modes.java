package assent.internal.branch;

/**
 * The modes that a framework sets on a transaction's connections. A null isolation keeps the
 * pool's.
 */
public record Modes(Integer isolation, boolean readOnly) {
  public static final Modes UNCHANGED = new Modes(null, false);
}
