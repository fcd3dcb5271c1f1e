package bank.transfer;

import bank.beans.Work;
import org.springframework.transaction.annotation.Transactional;

/** Moves money from PostgreSQL to MariaDB. The timeout is too long to free a lock in a test. */
@Transactional(timeout = 3600)
public interface Transfers {
  /** Has the credit service write MariaDB, and runs {@code last} before the commit. */
  void throughService(String id, long account, long amount, Work last) throws Exception;

  /** Writes both databases on this process's connections. */
  void directly(String id, long account, long amount);
}
