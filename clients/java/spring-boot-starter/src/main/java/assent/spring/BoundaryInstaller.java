package assent.spring;

import assent.AssentClient;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;

/** Sends AssentClient.run and join through the transaction manager, even before that exists. */
final class BoundaryInstaller implements BeanPostProcessor {
  private final ObjectProvider<AssentPlatformTransactionManager> provider;
  private volatile AssentPlatformTransactionManager manager;

  BoundaryInstaller(ObjectProvider<AssentPlatformTransactionManager> provider) {
    this.provider = provider;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean instanceof AssentClient client) {
      client.cluster().setBoundary(unit -> manager().beginGiven(unit));
    }
    return bean;
  }

  private AssentPlatformTransactionManager manager() {
    if (manager == null) {
      manager = provider.getObject();
    }
    return manager;
  }
}
