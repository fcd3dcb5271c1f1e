package assent.spring;

import assent.internal.values.Safeguards;
import java.lang.reflect.Method;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Makes Boot's builder of request factories or connectors build pairs: the usual transport, and one
 * that follows no redirect, for requests with a transaction. Most HTTP libraries have no such
 * setting for one request. The settings' classes differ in Boot 3 and 4, so they are used by name.
 */
final class RedirectGuardInstaller<T> implements BeanPostProcessor {
  /**
   * @param direct supplies the transport that follows no redirect, or null if the builder has none
   * @param follows whether the application wants redirects to be followed
   */
  record Transports<T>(T usual, Supplier<T> direct, boolean follows) {}

  /** Combines a pair into one transport. */
  interface Guard<T> {
    T of(Transports<T> transports);
  }

  private final ConfigurableListableBeanFactory beans;
  private final Safeguards safeguards;
  private final Class<?> builderType;
  private final Class<T> transportType;
  private final Guard<T> guard;

  RedirectGuardInstaller(ConfigurableListableBeanFactory beans, Safeguards safeguards,
      Class<?> builderType, Class<T> transportType, Guard<T> guard) {
    this.beans = beans;
    this.safeguards = safeguards;
    this.builderType = builderType;
    this.transportType = transportType;
    this.guard = guard;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    if (!builderType.isInstance(bean)) {
      return bean;
    }
    ResolvableType declared = Proxies.declaredType(beans, name);
    return declared.toClass() == builderType
        && declared.getGeneric().toClass().isAssignableFrom(transportType) ? proxy(bean) : bean;
  }

  private Object proxy(Object builder) {
    ProxyFactory factory = new ProxyFactory(builderType, (MethodInterceptor) call -> {
      if (call.getMethod().getName().equals("build")) {
        return build(builder, call);
      }
      Object result = call.proceed();
      return builderType.isInstance(result) ? proxy(result) : result;
    });
    factory.setTarget(builder);
    return factory.getProxy(builderType.getClassLoader());
  }

  private T build(Object builder, MethodInvocation call) throws Throwable {
    T usual = transportType.cast(call.proceed());
    Method build = ClassUtils.getMethod(builderType, "build", settingsType());
    Object given = call.getArguments().length == 0 ? null : call.getArguments()[0];
    Object settings = given != null ? given : invoke("defaults", null);
    Class<?> redirects = ClassUtils.getMethod(settingsType(), "redirects").getReturnType();
    Object never = ObjectUtils.caseInsensitiveValueOf(
        redirects.asSubclass(Enum.class).getEnumConstants(), "DONT_FOLLOW");
    if (invoke("redirects", settings) == never) {
      return guard.of(new Transports<>(usual, () -> usual, false));
    }
    if (!safeguards.areOn() && storesCookies(usual, settings)) { // A second would lack cookies.
      return usual;
    }
    Object direct = ReflectionUtils.invokeMethod(
        ClassUtils.getMethod(settingsType(), "withRedirects", redirects), settings, never);
    return guard.of(new Transports<>(usual, SingletonSupplier.ofNullable(() -> {
      try {
        return transportType.cast(ReflectionUtils.invokeMethod(build, builder, direct));
      } catch (IllegalStateException unsupported) { // A builder for a factory of another library.
        return null;
      }
    }), true));
  }

  /** Apache's and Jetty's clients store cookies by default. Boot 3 has no setting for it. */
  private boolean storesCookies(T transport, Object settings) {
    Object handling = ClassUtils.hasMethod(settingsType(), "cookieHandling")
        ? invoke("cookieHandling", settings) : null;
    return handling instanceof Enum<?> chosen ? !chosen.name().equals("DISABLE")
        : transport.getClass().getSimpleName().matches("(HttpComponents|Jetty).*");
  }

  private Class<?> settingsType() {
    for (Method method : builderType.getMethods()) {
      if (method.getName().equals("build") && method.getParameterCount() == 1) {
        return method.getParameterTypes()[0];
      }
    }
    throw new IllegalStateException(builderType + " takes no settings");
  }

  private Object invoke(String method, Object settings) {
    return ReflectionUtils.invokeMethod(ClassUtils.getMethod(settingsType(), method), settings);
  }
}
