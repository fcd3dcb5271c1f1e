package assent.jakarta;

import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The Hibernate sessions that Spring has bound to this thread. */
final class SpringSessions {
  private SpringSessions() {}

  /**
   * At the end of a transactional method: how many sessions of the transaction outlive it, as with
   * open-in-view. Zero if the class loader of this library does not see Spring.
   */
  static long lasting() {
    try {
      return TransactionSynchronizationManager.getResourceMap().values().stream()
          .filter(bound -> bound.getClass().getName().startsWith("org.springframework.orm.")
              && bound instanceof ResourceHolderSupport holder
              && holder.isSynchronizedWithTransaction()).count();
    } catch (NoClassDefFoundError invisible) {
      return 0;
    }
  }
}
