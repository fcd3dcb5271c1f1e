package assent.internal.transaction;

/** A piece of work. */
public interface Operation<T, E extends Exception> {
  T run() throws E;
}
