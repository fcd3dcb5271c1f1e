package assent;

/** The body of a transaction or join that returns nothing. */
@FunctionalInterface
public interface Action<E extends Exception> {
  void run(Transaction tx) throws E;
}
