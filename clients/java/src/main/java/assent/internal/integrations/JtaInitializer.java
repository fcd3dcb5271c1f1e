package assent.internal.integrations;

import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/** Spring Boot finds it in spring.factories, and calls it in every application that has the jar. */
public final class JtaInitializer
    implements ApplicationContextInitializer<ConfigurableApplicationContext> {

  static boolean isPresent(String type) {
    return ClassUtils.isPresent(type, JtaInitializer.class.getClassLoader());
  }

  @Override
  public void initialize(ConfigurableApplicationContext context) {
    // This class came with spring-tx 5.3.
    if (isPresent("org.springframework.transaction.event.TransactionalApplicationListener")
        && (isPresent("jakarta.transaction.UserTransaction")
            || isPresent("javax.transaction.UserTransaction"))) {
      JtaContext.install(context.getBeanFactory());
    }
  }
}
