package bank.parity;

import bank.beans.Work;
import java.io.IOException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

/** How a transactional method ends. */
enum Ending implements Work {
  RETURN,
  ROLLBACK_ONLY,
  RUNTIME,
  CHECKED,
  ERROR;

  @Override
  public void run() throws IOException {
    switch (this) {
      case ROLLBACK_ONLY:
        TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
        break;
      case RUNTIME:
        throw new IllegalArgumentException();
      case CHECKED:
        throw new IOException();
      case ERROR:
        throw new LinkageError();
      default:
        break;
    }
  }
}
