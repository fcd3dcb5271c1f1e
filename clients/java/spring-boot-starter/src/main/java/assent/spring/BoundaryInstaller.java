package assent.spring;

import assent.AssentClient;
import assent.internal.transaction.Boundary;
import assent.internal.transaction.Unit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.test.context.transaction.TestTransaction;

/** Sends AssentClient.run and join through the transaction manager, even before that exists. */
final class BoundaryInstaller implements BeanPostProcessor, Boundary {
  private final ObjectProvider<AssentPlatformTransactionManager> provider;
  private final ConfigurableListableBeanFactory beans;
  private final AtomicBoolean called = new AtomicBoolean();
  private volatile AssentPlatformTransactionManager manager;

  BoundaryInstaller(ObjectProvider<AssentPlatformTransactionManager> provider,
      ConfigurableListableBeanFactory beans) {
    this.provider = provider;
    this.beans = beans;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (!called.getAndSet(true)) { // A client that another post-processor needs exists already.
      for (String client : beans.getBeanNamesForType(AssentClient.class, false, false)) {
        install(beans.getSingleton(client));
      }
    }
    install(bean);
    return bean;
  }

  private void install(Object bean) {
    if (bean instanceof AssentClient client) {
      client.cluster().setBoundary(this);
    }
  }

  @Override
  public Begun begin(Unit unit) {
    return manager().beginGiven(unit);
  }

  @Override
  public boolean mayBeInTransactionOfTest() {
    return Libraries.HAS_TEST && TestTransaction.isActive();
  }

  private AssentPlatformTransactionManager manager() {
    if (manager == null) {
      manager = provider.getObject();
    }
    return manager;
  }
}
