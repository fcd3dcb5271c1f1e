package bank.hibernate;

import java.util.Properties;
import javax.transaction.Transaction;
import javax.transaction.TransactionManager;
import org.hibernate.transaction.TransactionManagerLookup;

/** Gives Hibernate the transaction manager from its properties, for programs without JNDI. */
public class ManagerLookup implements TransactionManagerLookup {
  static final String PROPERTY = "bank.transactionManager";

  @Override
  public TransactionManager getTransactionManager(Properties properties) {
    return (TransactionManager) properties.get(PROPERTY);
  }

  @Override
  public String getUserTransactionName() {
    return null;
  }

  @Override
  public Object getTransactionIdentifier(Transaction transaction) {
    return transaction;
  }
}
