package assent;

/** The body of a transaction or join that returns a value. */
@FunctionalInterface
public interface Work<T, E extends Exception> {
  T call(Transaction tx) throws E;
}
