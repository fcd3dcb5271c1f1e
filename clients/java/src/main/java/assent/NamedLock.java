package assent;

/**
 * A named lock outside a transaction. Its lease is renewed in the background until it is closed.
 */
public interface NamedLock extends AutoCloseable {
  /** The fencing token, which is higher than that of every earlier grant. */
  long token();

  /** False once the lock is released or its lease may have expired. */
  boolean held();

  /**
   * Releases the lock.
   *
   * @throws LockLostException if the lease had expired
   */
  @Override
  void close();
}
