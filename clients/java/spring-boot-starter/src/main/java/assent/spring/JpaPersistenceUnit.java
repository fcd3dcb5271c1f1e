package assent.spring;

import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.resource.transaction.spi.TransactionCoordinatorBuilder;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.vendor.HibernateJpaDialect;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.SmartTransactionObject;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs the steps of Spring's own JpaTransactionManager for one entity manager factory, so that
 * flushing, read-only mode, open-in-view and the translation of exceptions remain Spring's.
 */
@SuppressWarnings("serial")
final class JpaPersistenceUnit extends JpaTransactionManager implements PersistenceUnit {
  private final Database database;

  private JpaPersistenceUnit(EntityManagerFactory factory, Database database) {
    super(factory);
    this.database = database;
  }

  /**
   * The units of all factories, except on excluded data sources. Refuses a setup that would bypass
   * Assent.
   */
  static List<PersistenceUnit> findAll(ListableBeanFactory beans, Databases databases) {
    List<PersistenceUnit> units = new ArrayList<>();
    beans.getBeansOfType(EntityManagerFactory.class).forEach((name, factory) -> {
      EntityManagerFactoryInfo info = factory instanceof EntityManagerFactoryInfo one ? one : null;
      if (info != null && databases.isExcluded(info.getDataSource())) {
        return;
      }
      if (usesJta(factory)) {
        throw refusal(name, "is configured for JTA",
            "Remove jta(true), setJtaDataSource and Hibernate's JTA settings.");
      }
      if (info == null || !(info.getDataSource() instanceof Database database)
          || !usesOnlyThatSource(factory, info)) {
        throw refusal(name, "does not take its connections from an Assent resource",
            "Define it as a LocalContainerEntityManagerFactoryBean with HibernateJpaVendorAdapter, "
            + "on a DataSource bean in assent.resources, and without a connection provider.");
      }
      if (units.stream().anyMatch(other -> other.database() == database)) {
        throw refusal(name, "shares the resource " + database.resource() + " with another factory",
            "Merge the two persistence units. If no transaction uses both, each may instead have "
            + "a DataSource bean of its own.");
      }
      units.add(new JpaPersistenceUnit(factory, database));
    });
    return units;
  }

  /** The JPA of Boot 3 has no getTransactionType. Other providers are refused in any case. */
  private static boolean usesJta(EntityManagerFactory factory) {
    return factory instanceof EntityManagerFactoryInfo info
        && info.getJpaDialect() instanceof HibernateJpaDialect
        && factory.unwrap(SessionFactoryImplementor.class).getServiceRegistry()
            .getService(TransactionCoordinatorBuilder.class).isJta();
  }

  private static UnsafeSetupException refusal(String bean, String problem, String remedy) {
    return new UnsafeSetupException("The entity manager factory '" + bean + "' " + problem
        + ", so its changes would not be part of the transaction.", remedy);
  }

  private static boolean usesOnlyThatSource(EntityManagerFactory factory,
      EntityManagerFactoryInfo info) {
    if (!(info.getJpaDialect() instanceof HibernateJpaDialect dialect)) {
      return false;
    }
    if (factory.unwrap(SessionFactoryImplementor.class).getSessionFactoryOptions()
        .getCurrentTenantIdentifierResolver() != null) {
      return true; // A session needs a tenant, so only each transaction can check its connection.
    }
    try (EntityManager probe = info.createNativeEntityManager(null)) {
      ConnectionHandle handle = dialect.getJdbcConnection(probe, false);
      return MemberConnection.of(handle.getConnection()) != null;
    } catch (SQLException e) {
      throw new IllegalStateException("an entity manager has no connection", e);
    }
  }

  @Override
  public Database database() {
    return database;
  }

  @Override
  public boolean hasSecondLevelCache() {
    return obtainEntityManagerFactory().unwrap(SessionFactoryImplementor.class)
        .getSessionFactoryOptions().isSecondLevelCacheEnabled();
  }

  @Override
  public Context begin(TransactionDefinition definition) {
    // Its connection applies the level at the first use. Spring would borrow one to do it now.
    DefaultTransactionDefinition withoutLevel = new DefaultTransactionDefinition(definition);
    withoutLevel.setIsolationLevel(TransactionDefinition.ISOLATION_DEFAULT);
    Object transaction = doGetTransaction();
    doBegin(transaction, withoutLevel);
    Connection connection = DataSourceUtils.getConnection(database);
    DataSourceUtils.releaseConnection(connection, database);
    Context context = new JpaContext(transaction, MemberConnection.of(connection));
    if (context.connection() == null) {
      try {
        context.rollBack();
      } finally {
        context.cleanUp();
      }
      throw new IllegalStateException("Hibernate does not take its connections from the resource "
          + database.resource() + ": remove its connection provider");
    }
    return context;
  }

  private final class JpaContext implements Context {
    private final SmartTransactionObject transaction;
    private final DefaultTransactionStatus status;
    private final MemberConnection connection;
    private Object suspended;

    JpaContext(Object transaction, MemberConnection connection) {
      this.transaction = (SmartTransactionObject) transaction;
      this.status =
          new DefaultTransactionStatus(null, transaction, true, false, false, false, false, null);
      this.connection = connection;
    }

    @Override
    public MemberConnection connection() {
      return connection;
    }

    @Override
    public boolean isRollbackOnly() {
      return transaction.isRollbackOnly();
    }

    @Override
    public void flush() {
      transaction.flush();
    }

    @Override
    public void commit() {
      doCommit(status);
    }

    @Override
    public void rollBack() {
      doRollback(status);
    }

    @Override
    public void clear() {
      if (TransactionSynchronizationManager.getResource(getResourceFactory())
          instanceof EntityManagerHolder holder) {
        holder.getEntityManager().clear();
      }
    }

    @Override
    public void setRollbackOnly() {
      doSetRollbackOnly(status);
    }

    @Override
    public void suspend() {
      suspended = doSuspend(doGetTransaction()); // It empties the object that it is given.
    }

    @Override
    public void resume() {
      doResume(null, suspended);
    }

    @Override
    public void cleanUp() {
      doCleanupAfterCompletion(transaction);
    }
  }
}
