package assent.spring;

import org.springframework.util.ClassUtils;

/** The optional libraries that the application has. */
final class Libraries {
  static final boolean HAS_JPA = isPresent("org.springframework.orm.jpa.JpaTransactionManager")
      && isPresent("jakarta.persistence.EntityManagerFactory");
  static final boolean HAS_JMS = isPresent("jakarta.jms.Session")
      && isPresent("org.springframework.jms.listener.DefaultMessageListenerContainer");
  static final boolean HAS_CIRCUIT_BREAKERS =
      isPresent("org.springframework.cloud.client.circuitbreaker.CircuitBreakerFactory");
  static final boolean HAS_LOAD_BALANCING =
      isPresent("org.springframework.cloud.client.loadbalancer.LoadBalanced");
  static final boolean HAS_CACHE_DECORATORS =
      isPresent("org.springframework.cache.transaction.TransactionAwareCacheDecorator");
  static final boolean HAS_JACKSON_2 = isPresent("com.fasterxml.jackson.databind.ObjectMapper");
  static final boolean HAS_JACKSON_3 = isPresent("tools.jackson.databind.json.JsonMapper");
  static final boolean HAS_TEST =
      isPresent("org.springframework.test.context.transaction.TestTransaction");

  private Libraries() {}

  static boolean isPresent(String type) {
    return ClassUtils.isPresent(type, Libraries.class.getClassLoader());
  }
}
