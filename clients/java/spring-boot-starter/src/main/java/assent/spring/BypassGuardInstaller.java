package assent.spring;

import assent.internal.transport.Background;
import java.sql.Connection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.core.PriorityOrdered;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/**
 * With safeguards, replaces each DataSource bean that is not excluded by a proxy of the same class,
 * which passes its connections to the {@link BypassGuard}.
 */
final class BypassGuardInstaller implements BeanPostProcessor, PriorityOrdered {
  /** Distinguishes this class's advice from the application's. */
  interface Guarding extends MethodInterceptor {}

  private final BypassGuard guard = new BypassGuard();
  private final Set<String> guarded = ConcurrentHashMap.newKeySet();
  private final ObjectProvider<AssentProperties> properties;
  private final boolean enabled;

  BypassGuardInstaller(ObjectProvider<AssentProperties> properties, boolean enabled) {
    this.enabled = enabled;
    this.properties = properties;
  }

  boolean isEnabled() {
    return enabled;
  }

  BypassGuard guard() {
    return guard;
  }

  boolean hasGuarded(String bean) {
    return guarded.contains(bean);
  }

  /** Runs before the post-processors that wrap a pool in their own class. */
  @Override
  public int getOrder() {
    return LOWEST_PRECEDENCE;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (!enabled) {
      return bean;
    }
    // Boot's providers are lambdas, and read the fields of the pool.
    if (bean instanceof DataSourcePoolMetadataProvider provider && bean.getClass().isSynthetic()) {
      return (DataSourcePoolMetadataProvider) source -> provider.getDataSourcePoolMetadata(
          AopProxyUtils.getSingletonTarget(source) instanceof DataSource pool ? pool : source);
    }
    if (!(bean instanceof DataSource) || bean instanceof TransactionAwareDataSourceProxy
        || properties.getObject().excludedDataSources().contains(name)
        || !Proxies.canSubclass(bean.getClass())) {
      return bean;
    }
    ProxyFactory factory = new ProxyFactory(bean);
    factory.setProxyTargetClass(true);
    factory.addAdvice((Guarding) call -> {
      if (call.getMethod().getName().equals("getConnection") && call.getArguments().length == 0) {
        Connection parked = guard.parked(name);
        if (parked != null) {
          return parked;
        }
      }
      Object result = call.proceed();
      return result instanceof Connection connection
          && call.getMethod().getReturnType() == Connection.class
          ? guard.guard(connection, name) : result;
    });
    try {
      Object proxy = factory.getProxy(bean.getClass().getClassLoader());
      guarded.add(name);
      return proxy;
    } catch (RuntimeException e) { // For example for a private class, or in a native image.
      Background.LOG.log(System.Logger.Level.DEBUG, "the bean '" + name + "' allows no proxy", e);
      return bean;
    }
  }
}
