package transfer;

import com.arjuna.ats.arjuna.common.CoordinatorEnvironmentBean;
import com.arjuna.ats.arjuna.common.CoreEnvironmentBean;
import com.arjuna.ats.arjuna.common.CoreEnvironmentBeanException;
import com.arjuna.ats.arjuna.common.ObjectStoreEnvironmentBean;
import com.arjuna.ats.internal.arjuna.objectstore.hornetq.HornetqJournalEnvironmentBean;
import com.arjuna.ats.internal.arjuna.objectstore.hornetq.HornetqObjectStoreAdaptor;
import com.arjuna.ats.internal.arjuna.utils.UuidProcessId;
import com.arjuna.ats.jta.common.JTAEnvironmentBean;
import com.arjuna.common.internal.util.propertyservice.BeanPopulator;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.narayana.NarayanaTransactionIntegration;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.springframework.transaction.jta.JtaTransactionManager;

/** Narayana in the application's process, on Agroal's pools. No recovery manager runs. */
final class NarayanaMode {
  private record AgroalPool(Database database, AgroalDataSource dataSource) implements Pool {
    @Override
    public void resize(int size) {
      dataSource.getConfiguration().connectionPoolConfiguration().setMaxSize(size);
    }

    @Override
    public void drain() {
      dataSource.flush(AgroalDataSource.FlushMode.ALL);
    }
  }

  private NarayanaMode() {}

  static Bank start(Path folder, List<Database> databases)
      throws CoreEnvironmentBeanException, SQLException {
    configureCoordinator();
    configureJournal(folder);
    JTAEnvironmentBean jta = BeanPopulator.getDefaultInstance(JTAEnvironmentBean.class);
    List<Pool> pools = new ArrayList<>();
    for (Database database : databases) {
      pools.add(pool(database, jta));
    }
    JtaTransactionManager manager =
        new JtaTransactionManager(jta.getUserTransaction(), jta.getTransactionManager());
    manager.setTransactionSynchronizationRegistry(jta.getTransactionSynchronizationRegistry());
    return Application.start(pools, manager);
  }

  private static void configureCoordinator() throws CoreEnvironmentBeanException {
    CoreEnvironmentBean core = BeanPopulator.getDefaultInstance(CoreEnvironmentBean.class);
    CoordinatorEnvironmentBean coordinator =
        BeanPopulator.getDefaultInstance(CoordinatorEnvironmentBean.class);
    core.setNodeIdentifier("bench");
    // The defaults of these two listen on ports.
    core.setProcessImplementationClassName(UuidProcessId.class.getName());
    coordinator.setTransactionStatusManagerEnable(false);
    // asyncCommit stays off, because it returns before the databases have committed.
    coordinator.setAsyncPrepare(true);
  }

  /** The journal shares an fsync among transactions. The default store writes a file for each. */
  private static void configureJournal(Path folder) {
    ObjectStoreEnvironmentBean store =
        BeanPopulator.getDefaultInstance(ObjectStoreEnvironmentBean.class);
    store.setObjectStoreDir(folder.toString());
    store.setObjectStoreType(HornetqObjectStoreAdaptor.class.getName());
    HornetqJournalEnvironmentBean journal =
        BeanPopulator.getDefaultInstance(HornetqJournalEnvironmentBean.class);
    journal.setStoreDir(folder.resolve("journal").toString());
    journal.setSyncWrites(true);
    journal.setSyncDeletes(false); // Assent does not wait for its END record either.
    journal.setAsyncIO(false); // Otherwise the result would depend on whether libaio is installed.
    // Each flush follows the previous one at once. By default they are 2 ms apart.
    journal.setBufferFlushesPerSecond(1_000_000);
  }

  private static Pool pool(Database database, JTAEnvironmentBean jta) throws SQLException {
    NarayanaTransactionIntegration integration = new NarayanaTransactionIntegration(
        jta.getTransactionManager(), jta.getTransactionSynchronizationRegistry(),
        database.resource());
    return new AgroalPool(database, AgroalDataSource.from(
        new AgroalDataSourceConfigurationSupplier().connectionPoolConfiguration(pool -> pool
            .maxSize(1).transactionIntegration(integration)
            .connectionFactoryConfiguration(factory -> factory
                .connectionProviderClass(database.xaDataSourceClass())
                .jdbcUrl(database.jdbcUrl())))));
  }
}
