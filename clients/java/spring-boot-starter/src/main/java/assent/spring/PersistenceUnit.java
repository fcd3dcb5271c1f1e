package assent.spring;

import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.SmartTransactionObject;

/** An entity manager factory on a resource. It has no JPA types, so that JPA stays optional. */
interface PersistenceUnit {
  /** The JPA transaction of one entity manager. */
  interface Context extends SmartTransactionObject {
    MemberConnection connection();

    /** Flushes, and then calls commit on its connection. */
    void commit();

    void rollBack();

    /** Detaches its entities. */
    void clear();

    void setRollbackOnly();

    void suspend();

    void resume();

    void cleanUp();
  }

  Database database();

  /** The entity manager factory. */
  Object getResourceFactory();

  boolean hasSecondLevelCache();

  /** Binds an entity manager and its connection to the thread. */
  Context begin(TransactionDefinition definition);
}
