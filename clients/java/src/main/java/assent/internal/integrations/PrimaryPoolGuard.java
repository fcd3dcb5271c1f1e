package assent.internal.integrations;

import assent.AssentClient;
import assent.AssentDataSource;
import assent.internal.transaction.SnapshotUnit;
import assent.internal.transaction.Unit;
import java.sql.Connection;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * If the primary DataSource bean is the pool inside an AssentDataSource, code that asks for no
 * particular one bypasses the transaction. While a thread is in a transaction, this guard replaces
 * the pool's thread-bound connection, for which Spring looks before it asks the pool.
 */
final class PrimaryPoolGuard implements Unit.Listener {
  private static final class Refusal extends ConnectionHolder {
    Refusal() {
      super(Refusal::refuse);
    }

    private static Connection refuse() {
      throw new InvalidDataAccessApiUsageException("the primary DataSource bean is the pool "
          + "inside an AssentDataSource, so this statement would not be part of " + Unit.current()
          + ": move @Primary to the AssentDataSource");
    }
  }

  private final DataSource primary;

  private PrimaryPoolGuard(DataSource primary) {
    this.primary = primary;
  }

  static void install(ListableBeanFactory beans) {
    DataSource primary = beans.getBeanProvider(DataSource.class).getIfUnique();
    if (primary != null && !(primary instanceof AssentDataSource)) {
      BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, AssentClient.class).values()
          .forEach(client -> client.cluster().addScopeListener(new PrimaryPoolGuard(primary)));
    }
  }

  @Override
  public void entered(Unit unit) {
    if (unit.clientWraps(primary) && !(unit instanceof SnapshotUnit)
        && !TransactionSynchronizationManager.hasResource(primary)) {
      TransactionSynchronizationManager.bindResource(primary, new Refusal());
    }
  }

  @Override
  public void left() {
    if (TransactionSynchronizationManager.getResource(primary) instanceof Refusal) {
      TransactionSynchronizationManager.unbindResource(primary);
    }
  }
}
