package assent.internal.integrations;

import assent.internal.branch.Modes;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The attributes of Spring's transaction on this thread, which JTA has no way to pass on. */
public final class SpringAttributes {
  private static final boolean VISIBLE = isVisible();

  private SpringAttributes() {}

  private static boolean isVisible() {
    try {
      TransactionSynchronizationManager.isSynchronizationActive();
      return true;
    } catch (NoClassDefFoundError absent) {
      return false;
    }
  }

  /** Whether the thread is in a transactional method. Spring sets that up after JTA's begin. */
  public static boolean areSet() {
    return VISIBLE && TransactionSynchronizationManager.isSynchronizationActive();
  }

  /** Without {@code enforceReadOnly}, that attribute remains a hint. */
  public static Modes modes(boolean enforceReadOnly) {
    if (!areSet() || !TransactionSynchronizationManager.isActualTransactionActive()) {
      return Modes.UNCHANGED;
    }
    return new Modes(TransactionSynchronizationManager.getCurrentTransactionIsolationLevel(),
        enforceReadOnly && TransactionSynchronizationManager.isCurrentTransactionReadOnly());
  }
}
