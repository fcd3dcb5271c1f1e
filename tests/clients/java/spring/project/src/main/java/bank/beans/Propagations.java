package bank.beans;

import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** One transactional method for each of Spring's propagation modes. */
public interface Propagations {
  @Transactional(propagation = Propagation.REQUIRED)
  default void required(Work work) throws Exception {
    work.run();
  }

  @Transactional(propagation = Propagation.REQUIRES_NEW)
  default void requiresNew(Work work) throws Exception {
    work.run();
  }

  @Transactional(propagation = Propagation.NESTED)
  default void nested(Work work) throws Exception {
    work.run();
  }

  @Transactional(propagation = Propagation.SUPPORTS)
  default void supports(Work work) throws Exception {
    work.run();
  }

  @Transactional(propagation = Propagation.NOT_SUPPORTED)
  default void notSupported(Work work) throws Exception {
    work.run();
  }

  @Transactional(propagation = Propagation.MANDATORY)
  default void mandatory(Work work) throws Exception {
    work.run();
  }

  @Transactional(propagation = Propagation.NEVER)
  default void never(Work work) throws Exception {
    work.run();
  }
}
