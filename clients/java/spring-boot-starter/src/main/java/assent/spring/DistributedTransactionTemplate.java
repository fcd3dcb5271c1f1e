package assent.spring;

import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Declares its transactions as distributed, as {@code @Transactional(label = "distributed")} does.
 * With safeguards, only such a transaction can be promoted after it has begun on MariaDB or MySQL.
 */
public final class DistributedTransactionTemplate extends TransactionTemplate {
  private static final long serialVersionUID = 1;

  public DistributedTransactionTemplate(PlatformTransactionManager manager) {
    super(manager);
  }

  static boolean isDeclared(TransactionDefinition definition) {
    return definition instanceof DistributedTransactionTemplate
        || definition instanceof TransactionAttribute attribute
            && attribute.getLabels().contains("distributed");
  }
}
