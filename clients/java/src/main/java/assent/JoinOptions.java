package assent;

import assent.internal.values.Checks;

/**
 * The settings of a join.
 *
 * @param label names the join in the cause of an abort
 * @param key an idempotency key, or empty: of a transaction's joins with one key, only one runs
 * @param fingerprint a digest of the request, which detects the reuse of a key; may be empty
 */
public record JoinOptions(String label, String key, String fingerprint) {
  public static final JoinOptions DEFAULT = new JoinOptions("", "", "");

  /** Checks the lengths. */
  public JoinOptions {
    Checks.text("label", label, 0, 128);
    Checks.text("key", key, 0, 256);
    Checks.text("fingerprint", fingerprint, 0, 128);
  }
}
