package assent.spring;

import assent.internal.transport.Background;
import assent.internal.values.Safeguards;
import java.lang.reflect.Method;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.AsyncConfigurer;
import org.springframework.util.ClassUtils;

/**
 * Replaces the beans that run tasks on other threads by proxies, which decorate each task. An
 * executor accepts only one TaskDecorator, and does not reveal whether it has one. Only a circuit
 * breaker's caller always waits, so executors get their proxies only with safeguards.
 */
final class TaskDecoratorInstaller implements BeanPostProcessor, PriorityOrdered {
  private static final Set<String> SUBMISSIONS = Set.of("execute", "submit", "submitCompletable",
      "submitListenable", "invokeAll", "invokeAny");
  private static final AssentTaskDecorator DECORATOR = new AssentTaskDecorator();

  private final ConfigurableListableBeanFactory beans;
  private final Safeguards safeguards;

  TaskDecoratorInstaller(ConfigurableListableBeanFactory beans, Safeguards safeguards) {
    this.beans = beans;
    this.safeguards = safeguards;
  }

  /** Runs before Boot wraps an AsyncConfigurer in its own class. */
  @Override
  public int getOrder() {
    return LOWEST_PRECEDENCE;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if ((bean instanceof Executor || bean instanceof AsyncConfigurer) && safeguards.apply(
        "If an @Async method or a task of an executor calls a listed service, the call commits "
        + "apart from the transaction that has started the task")) {
      return proxy(bean, name, bean instanceof Executor ? TaskDecoratorInstaller::submit
          : TaskDecoratorInstaller::configure);
    }
    if (Libraries.HAS_CIRCUIT_BREAKERS && CircuitBreakers.isFactory(bean)) {
      return proxy(bean, name, CircuitBreakers::create);
    }
    return bean;
  }

  /** Only safeguards allow a proxy that a cast or a final method would reveal. */
  private Object proxy(Object bean, String name, MethodInterceptor advice) {
    boolean exact = canSubclass(bean);
    String hazard = "Tasks of the bean '" + name + "' call listed services outside the "
        + "transaction that has submitted them";
    if (!exact && !safeguards.apply(hazard)) {
      return bean;
    }
    ProxyFactory factory = new ProxyFactory(bean);
    Class<?> declared = Proxies.declaredType(beans, name).toClass();
    factory.setProxyTargetClass(exact || !declared.isInterface());
    factory.addAdvice(advice);
    try {
      return factory.getProxy(beans.getBeanClassLoader());
    } catch (RuntimeException e) { // For example for a JDK class, or in a native image.
      Background.LOG.log(System.Logger.Level.WARNING, hazard + ", because it allows no proxy. "
          + "Declare it as an interface, or give its tasks to an AssentTaskDecorator");
      return bean;
    }
  }

  /** Spring can't define a subclass in a package of the JDK. */
  private static boolean canSubclass(Object bean) {
    Class<?> type = ClassUtils.getUserClass(bean);
    return !type.getName().startsWith("java.") && Proxies.canSubclass(type);
  }

  private static Object submit(MethodInvocation call) throws Throwable {
    Object[] arguments = call.getArguments();
    if (SUBMISSIONS.contains(call.getMethod().getName()) && arguments.length > 0) {
      arguments[0] = decorate(arguments[0], call.getMethod().getParameterTypes()[0]);
    }
    return call.proceed();
  }

  private static Object decorate(Object task, Class<?> type) {
    if (task == null || task instanceof Comparable) { // A priority queue needs the task itself.
      return task;
    }
    if (type == Collection.class) {
      return ((Collection<?>) task).stream().map(one -> decorate(one, Callable.class)).toList();
    }
    if (type == Callable.class) {
      return AssentTaskDecorator.callable((Callable<?>) task);
    }
    return type == Runnable.class ? DECORATOR.decorate((Runnable) task) : task;
  }

  /** The executor of an AsyncConfigurer need not be a bean. If it is one, it has its proxy. */
  private static Object configure(MethodInvocation call) throws Throwable {
    Object result = call.proceed();
    Method method = call.getMethod();
    if (method.getName().equals("getAsyncExecutor") && method.getReturnType().isInterface()
        && result instanceof Executor executor
        && !AnnotatedElementUtils.hasAnnotation(method, Bean.class)) {
      ProxyFactory factory = new ProxyFactory(executor);
      factory.setProxyTargetClass(canSubclass(executor));
      factory.addAdvice((MethodInterceptor) TaskDecoratorInstaller::submit);
      return factory.getProxy();
    }
    return result;
  }
}
