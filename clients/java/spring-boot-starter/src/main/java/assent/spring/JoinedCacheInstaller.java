package assent.spring;

import assent.AssentClient;
import assent.internal.transaction.JoinUnit;
import assent.internal.transaction.ResumedJoin;
import assent.internal.values.Safeguards;
import java.util.Collection;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.PriorityOrdered;
import org.springframework.util.ClassUtils;

/**
 * With safeguards, makes cache managers and resolvers return a {@link JoinedCache} in a called
 * service. Other code gets the cache itself, because it may rely on its class.
 */
final class JoinedCacheInstaller implements BeanPostProcessor, PriorityOrdered, SmartLifecycle {
  private final ConfigurableListableBeanFactory beans;
  private final Safeguards safeguards;
  private volatile CacheWrites writes; // Null if the application has no transactions.
  private volatile boolean running;
  private boolean installed;

  JoinedCacheInstaller(ConfigurableListableBeanFactory beans, Safeguards safeguards) {
    this.beans = beans;
    this.safeguards = safeguards;
  }

  /** Runs before the post-processors that wrap a manager in their own class. */
  @Override
  public int getOrder() {
    return LOWEST_PRECEDENCE;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (!safeguards.areOn() || !(bean instanceof CacheManager || bean instanceof CacheResolver)) {
      return bean;
    }
    boolean exact = Proxies.canSubclass(ClassUtils.getUserClass(bean));
    if (!exact && !Proxies.declaredType(beans, name).toClass().isInterface()) {
      throw new UnsafeSetupException("The bean '" + name + "' allows no proxy, so a called service "
          + "would cache data that is not committed.",
          "Declare it as a CacheManager or a CacheResolver.");
    }
    ProxyFactory factory = new ProxyFactory(bean);
    factory.setProxyTargetClass(exact);
    factory.addAdvice((MethodInterceptor) call -> {
      Object result = call.proceed();
      return switch (call.getMethod().getName()) {
        case "getCache" -> result != null && call.getMethod().getReturnType() == Cache.class
            ? forApplication((Cache) result) : result;
        case "resolveCaches" -> result instanceof Collection<?> all ? forMethod(all) : result;
        default -> result;
      };
    });
    return factory.getProxy(beans.getBeanClassLoader());
  }

  /** The default resolver of the annotations need not be a bean, and is known only now. */
  @Override
  public void start() {
    DeferredHooks hooks = beans.getBeanProvider(DeferredHooks.class).getIfAvailable();
    if (!installed && hooks != null) {
      installed = true;
      writes = new CacheWrites(beans.getBean(AssentClient.class).cluster(), hooks);
      for (CacheAspectSupport aspect : beans.getBeansOfType(CacheAspectSupport.class).values()) {
        CacheResolver resolver = aspect.getCacheResolver();
        if (resolver != null) {
          aspect.setCacheResolver(context -> forMethod(resolver.resolveCaches(context)));
        }
      }
    }
    running = true;
  }

  /** Null unless the thread works for a call whose cache writes must wait. */
  private ResumedJoin currentCall() {
    return writes != null && InheritedTransaction.unitOfCalls() instanceof JoinUnit join
        && safeguards.apply("A called service uses a cache, which may keep data of a transaction "
            + "that is rolled back") && join instanceof ResumedJoin call ? call : null;
  }

  /** The application may keep it beyond the call. */
  private Cache forApplication(Cache cache) {
    return currentCall() == null ? cache : new JoinedCache(cache, writes, this::currentCall);
  }

  /** For one invocation of a method, whose result may arrive on another thread. */
  private Collection<Cache> forMethod(Collection<?> caches) {
    ResumedJoin call = currentCall();
    Supplier<ResumedJoin> same = () -> call;
    return caches.stream().map(Cache.class::cast)
        .map(cache -> call == null ? cache : new JoinedCache(cache, writes, same)).toList();
  }

  @Override
  public void stop() {
    running = false;
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  /** It starts before the web server. */
  @Override
  public int getPhase() {
    return Integer.MIN_VALUE;
  }
}
