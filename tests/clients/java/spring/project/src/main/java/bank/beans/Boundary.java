package bank.beans;

/** A method that runs work under its transaction attributes. */
@FunctionalInterface
public interface Boundary {
  void call(Work work) throws Exception;
}
