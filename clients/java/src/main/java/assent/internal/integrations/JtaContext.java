package assent.internal.integrations;

import java.util.Set;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.transaction.jta.JtaTransactionManager;

/**
 * Corrects or refuses setups that would fail silently in a Spring application whose
 * JtaTransactionManager uses Assent. It leaves other applications unchanged.
 */
final class JtaContext implements SmartLifecycle {
  private static final Set<String> JTA_PACKAGES = Set.of("assent.jakarta", "assent.javax");

  private final ConfigurableListableBeanFactory beans;
  private final JoinHooks hooks = new JoinHooks();
  private boolean guarded;
  private volatile boolean running;

  private JtaContext(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  static void install(ConfigurableListableBeanFactory beans) {
    String name = JtaContext.class.getName();
    if (!beans.containsSingleton(name)) {
      JtaContext context = new JtaContext(beans);
      beans.registerSingleton(name, context);
      beans.registerSingleton(JoinListeners.class.getName(),
          new JoinListeners(beans, context::usesAssent, context.hooks));
      beans.addBeanPostProcessor(new TransactedJms(context::usesAssent));
    }
  }

  /**
   * A public getter's value, or null if there is none. Getters are called by name where their
   * signatures differ between the versions of Spring, or belong to an optional library.
   */
  static Object property(Object bean, String name) {
    BeanWrapper getters = PropertyAccessorFactory.forBeanPropertyAccess(bean);
    return getters.isReadableProperty(name) ? getters.getPropertyValue(name) : null;
  }

  private boolean usesAssent() {
    return BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, JtaTransactionManager.class)
        .values().stream().map(manager -> property(manager, "userTransaction"))
        .anyMatch(jta -> jta != null && JTA_PACKAGES.contains(jta.getClass().getPackageName()));
  }

  @Override
  public void start() {
    if (!guarded && usesAssent()) {
      guarded = true;
      if (JtaInitializer.isPresent("org.springframework.jdbc.datasource.ConnectionHolder")) {
        PrimaryPoolGuard.install(beans);
      }
      if (JtaInitializer.isPresent("org.springframework.orm.jpa.JpaDialect")
          && (JtaInitializer.isPresent("jakarta.persistence.EntityManager")
              || JtaInitializer.isPresent("javax.persistence.EntityManager"))) {
        EntityManagerGuard.install(beans);
      }
    }
    running = true;
  }

  @Override
  public void stop() {
    running = false;
    hooks.awaitPending();
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  /** It starts before the web server and the message listeners, and stops after them. */
  @Override
  public int getPhase() {
    return Integer.MIN_VALUE;
  }
}
