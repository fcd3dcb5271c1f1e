package bank.hibernate;

import javax.transaction.TransactionManager;
import javax.transaction.UserTransaction;
import org.hibernate.engine.transaction.jta.platform.internal.AbstractJtaPlatform;

/** Gives Hibernate a transaction manager that is also the UserTransaction. */
final class Platform extends AbstractJtaPlatform {
  private final TransactionManager jta;

  Platform(TransactionManager jta) {
    this.jta = jta;
  }

  @Override
  protected TransactionManager locateTransactionManager() {
    return jta;
  }

  @Override
  protected UserTransaction locateUserTransaction() {
    return (UserTransaction) jta;
  }
}
