package bank.parity;

import bank.beans.Work;
import java.io.IOException;
import javax.transaction.Transactional;
import javax.transaction.Transactional.TxType;

/** Methods with JTA's annotation in place of Spring's. */
public interface JtaAnnotations {
  @Transactional(TxType.REQUIRED)
  default void required(Work work) throws Exception {
    work.run();
  }

  @Transactional(TxType.REQUIRES_NEW)
  default void requiresNew(Work work) throws Exception {
    work.run();
  }

  @Transactional(TxType.SUPPORTS)
  default void supports(Work work) throws Exception {
    work.run();
  }

  @Transactional(TxType.NOT_SUPPORTED)
  default void notSupported(Work work) throws Exception {
    work.run();
  }

  @Transactional(TxType.MANDATORY)
  default void mandatory(Work work) throws Exception {
    work.run();
  }

  @Transactional(TxType.NEVER)
  default void never(Work work) throws Exception {
    work.run();
  }

  @Transactional(rollbackOn = IOException.class)
  default void rollbackOn(Work work) throws Exception {
    work.run();
  }

  @Transactional(dontRollbackOn = IllegalArgumentException.class)
  default void dontRollbackOn(Work work) throws Exception {
    work.run();
  }
}
