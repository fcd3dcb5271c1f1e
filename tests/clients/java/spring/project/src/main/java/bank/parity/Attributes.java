package bank.parity;

import bank.beans.Work;
import java.io.FileNotFoundException;
import java.io.IOException;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Transactional methods with rollback rules and other attributes. */
public interface Attributes {
  @Transactional(rollbackFor = IOException.class)
  default void rollbackFor(Work work) throws Exception {
    work.run();
  }

  @Transactional(noRollbackFor = IllegalArgumentException.class)
  default void noRollbackFor(Work work) throws Exception {
    work.run();
  }

  @Transactional(rollbackForClassName = "IOException")
  default void rollbackForClassName(Work work) throws Exception {
    work.run();
  }

  @Transactional(noRollbackForClassName = "IllegalArgumentException")
  default void noRollbackForClassName(Work work) throws Exception {
    work.run();
  }

  @Transactional(rollbackFor = Exception.class, noRollbackFor = FileNotFoundException.class)
  default void specificCommit(Work work) throws Exception {
    work.run();
  }

  @Transactional(rollbackFor = NumberFormatException.class, noRollbackFor = Throwable.class)
  default void specificRollback(Work work) throws Exception {
    work.run();
  }

  @Transactional(readOnly = true)
  default void readOnly(Work work) throws Exception {
    work.run();
  }

  @Transactional(isolation = Isolation.SERIALIZABLE)
  default void serializable(Work work) throws Exception {
    work.run();
  }

  @Transactional(propagation = Propagation.REQUIRES_NEW, timeout = 1)
  default void withinOneSecond(Work work) throws Exception {
    work.run();
  }

  @Transactional(timeout = 3600)
  default void withinOneHour(Work work) throws Exception {
    work.run();
  }
}
