package assent.spring;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.transaction.TransactionManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Connects the starter to Spring Boot 3. Boot 4 has moved these public types, and one build can't
 * have both versions on its class path, so they are used by name.
 */
final class Boot3 implements ImportBeanDefinitionRegistrar {
  /** The one abstract method of an interface. The argument is null if it has none. */
  private interface Implementation {
    Object call(Object argument) throws ReflectiveOperationException;
  }

  static final String CUSTOMIZERS =
      "org.springframework.boot.autoconfigure.transaction.TransactionManagerCustomizers";
  private static final String HTTP = "org.springframework.boot.web.client.";
  private static final String HEALTH = "org.springframework.boot.actuate.health.";

  private final BeanFactory beans;

  Boot3(BeanFactory beans) {
    this.beans = beans;
  }

  private static Class<?> type(String name) {
    return ClassUtils.resolveClassName(name, Boot3.class.getClassLoader());
  }

  /** Applies spring.transaction.* and the application's customizers. */
  static void customize(TransactionManager manager, BeanFactory beans) {
    Class<?> type = type(CUSTOMIZERS);
    beans.getBeanProvider(type).ifAvailable(all -> ReflectionUtils.invokeMethod(
        ClassUtils.getMethod(type, "customize", TransactionManager.class), all, manager));
  }

  @Override
  public void registerBeanDefinitions(AnnotationMetadata unused, BeanDefinitionRegistry registry) {
    if (Libraries.isPresent("org.springframework.web.client.RestClient")) {
      register(registry, "assentRestClientCustomizer", HTTP + "RestClientCustomizer", this::addTo);
      register(registry, "assentRestTemplateCustomizer", HTTP + "RestTemplateCustomizer",
          this::addTo);
    }
    register(registry, "assentHealthIndicator", HEALTH + "HealthIndicator", none -> health());
  }

  private Object addTo(Object http) {
    beans.getBean(AssentRequestInterceptor.class).addTo(http);
    return null;
  }

  private Object health() throws ReflectiveOperationException {
    ClusterHealth.Report report = beans.getBean(ClusterHealth.class).check();
    Class<?> status = type(HEALTH + "Status");
    Object builder = type(HEALTH + "Health").getMethod("status", status).invoke(null,
        status.getConstructor(String.class, String.class)
            .newInstance(report.code(), report.description()));
    builder.getClass().getMethod("withDetail", String.class, Object.class)
        .invoke(builder, report.key(), report.value());
    return builder.getClass().getMethod("build").invoke(builder);
  }

  private static void register(BeanDefinitionRegistry registry, String bean, String interfaceName,
      Implementation implementation) {
    if (Libraries.isPresent(interfaceName) && !registry.containsBeanDefinition(bean)) {
      Class<?> type = type(interfaceName);
      RootBeanDefinition definition = new RootBeanDefinition(type);
      definition.setInstanceSupplier(() -> implement(type, implementation));
      registry.registerBeanDefinition(bean, definition);
    }
  }

  private static Object implement(Class<?> type, Implementation implementation) {
    Object identity = new Object();
    return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type},
        (self, method, arguments) -> {
          Object argument = arguments == null ? null : arguments[0];
          if (method.getDeclaringClass() == Object.class) {
            return method.getName().equals("equals") ? self == argument : method.invoke(identity);
          }
          return method.isDefault() ? InvocationHandler.invokeDefault(self, method, arguments)
              : implementation.call(argument);
        });
  }
}
