package assent.internal.integrations;

import assent.AssentDataSource;
import assent.internal.transaction.Unit;
import java.lang.reflect.Modifier;
import java.sql.SQLException;
import java.util.Objects;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.orm.jpa.AbstractEntityManagerFactoryBean;
import org.springframework.orm.jpa.DefaultJpaDialect;
import org.springframework.orm.jpa.JpaDialect;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Refuses entity managers whose changes would not be part of the transaction. It decorates a
 * factory's JpaDialect, to which Spring shows each entity manager that a JTA transaction uses.
 */
final class EntityManagerGuard implements MethodInterceptor {
  private final String factory;
  private final DataSource source; // Null if Spring does not know it.

  private EntityManagerGuard(String factory, DataSource source) {
    this.factory = factory;
    this.source = source;
  }

  static void install(ListableBeanFactory beans) {
    beans.getBeansOfType(AbstractEntityManagerFactoryBean.class).forEach((name, bean) -> {
      JpaDialect dialect = Objects.requireNonNullElseGet(bean.getJpaDialect(),
          DefaultJpaDialect::new);
      ProxyFactory decorator = new ProxyFactory(dialect);
      decorator.setProxyTargetClass(!Modifier.isFinal(dialect.getClass().getModifiers()));
      decorator.addAdvice(new EntityManagerGuard(name.replace("&", ""), bean.getDataSource()));
      bean.setJpaDialect((JpaDialect) decorator.getProxy());
    });
  }

  @Override
  public Object invoke(MethodInvocation call) throws Throwable {
    Unit unit = Unit.current();
    if (unit != null && call.getMethod().getName().equals("prepareTransaction")
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      Object given = call.getArguments()[0];
      check(Objects.requireNonNullElse(JtaContext.property(given, "targetEntityManager"), given),
          unit);
    }
    return call.proceed();
  }

  private void check(Object entityManager, Unit unit) throws SQLException {
    // With open-in-view, Spring gives one that is not for JTA a transaction that commits later.
    boolean commitsLater = TransactionSynchronizationManager.hasResource(entityManager);
    if (commitsLater ? source != null && source.isWrapperFor(AssentDataSource.class)
        : Boolean.FALSE.equals(JtaContext.property(entityManager, "joinedToTransaction"))) {
      refuseChanges(entityManager, unit);
    } else if (!commitsLater && unit.clientWraps(source)) {
      throw refusal("uses the pool inside an AssentDataSource", unit,
          "give it the AssentDataSource, for example by making that the @Primary bean");
    }
  }

  /** It may still read. JPA has no test for changes, so this uses Hibernate's. */
  private void refuseChanges(Object entityManager, Unit unit) {
    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
      @Override
      public void beforeCommit(boolean readOnly) {
        if (Boolean.TRUE.equals(JtaContext.property(entityManager, "dirty"))) {
          throw refusal("is not configured for JTA", unit,
              "call setJtaDataSource on its bean, and set hibernate.transaction.jta.platform");
        }
      }
    });
  }

  /** After a TransactionException from beforeCommit, Spring would not roll back. */
  private RuntimeException refusal(String problem, Unit unit, String remedy) {
    return new InvalidDataAccessApiUsageException("the entity manager factory '" + factory
        + "' " + problem + ", so its changes would not be part of " + unit + ": " + remedy);
  }
}
