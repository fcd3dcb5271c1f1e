package bank.beans;

/** The body of a transactional method. */
@FunctionalInterface
public interface Work {
  void run() throws Exception;
}
