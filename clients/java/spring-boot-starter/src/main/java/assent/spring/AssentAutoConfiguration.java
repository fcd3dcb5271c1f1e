package assent.spring;

import assent.AssentClient;
import assent.ClientOptions;
import assent.jakarta.AssentFilter;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JndiDataSourceAutoConfiguration;
import org.springframework.boot.restclient.RestClientCustomizer;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizers;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Primary;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;

/** Replaces Boot's transaction manager by Assent's, and connects it to HTTP and the actuator. */
@AutoConfiguration(after = {DataSourceAutoConfiguration.class,
    JndiDataSourceAutoConfiguration.class}, beforeName = {
    "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
    "org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration",
    "org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration"})
@EnableConfigurationProperties(AssentProperties.class)
public final class AssentAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean
  AssentClient assentClient(AssentProperties properties) {
    return new AssentClient(properties.clientOptions());
  }

  @Bean
  SetupChecks assentSetupChecks(ListableBeanFactory beans, AssentProperties properties) {
    return new SetupChecks(beans, properties);
  }

  /** An application without a database can still use the client, and pass transactions on. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnBean(DataSource.class)
  static class Transactions {
    @Bean
    Databases assentDatabases(AssentClient client, AssentProperties properties,
        ConfigurableListableBeanFactory beans) {
      if (client.cluster().isInTestMode() != properties.testMode()
          || !client.cluster().isLocalFirst()) {
        throw new UnsafeSetupException("The application's AssentClient bean does not match the "
            + "starter's settings.", "Remove it, or create it with localFirst(true) and testMode("
            + properties.testMode() + ").");
      }
      if (beans.getBeanNamesForType(AssentClient.class).length == 0) {
        throw new UnsafeSetupException("The AssentClient bean belongs to a parent context, so its "
            + "transactions would not include this context's data sources.",
            "Define it in the same context as those.");
      }
      return new Databases(client, properties, beans);
    }

    /** The parameters make Spring close it before the client and the pools. */
    @Bean
    DeferredHooks assentDeferredHooks(AssentClient client, Databases databases) {
      return new DeferredHooks(client.cluster());
    }

    @Bean
    @Primary
    @ConditionalOnMissingBean(name = "transactionManager")
    AssentPlatformTransactionManager transactionManager(AssentClient client, Databases databases,
        DeferredHooks hooks, ListableBeanFactory beans,
        ObjectProvider<TransactionManagerCustomizers> customizers) {
      AssentPlatformTransactionManager manager = new AssentPlatformTransactionManager(client,
          databases.all(),
          SetupChecks.HAS_JPA ? JpaPersistenceUnit.findAll(beans, databases) : List.of(), hooks);
      customizers.ifAvailable(all -> all.customize(manager));
      return manager;
    }

    @Bean
    static BoundaryInstaller assentBoundaryInstaller(
        ObjectProvider<AssentPlatformTransactionManager> manager,
        ConfigurableListableBeanFactory beans) {
      return new BoundaryInstaller(manager, beans);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnBean(DataSource.class)
  @ConditionalOnClass(value = LocalContainerEntityManagerFactoryBean.class,
      name = "jakarta.persistence.EntityManagerFactory")
  static class Jpa {
    @Bean
    static JpaDataSourceReplacer assentJpaDataSourceReplacer(ObjectProvider<Databases> databases) {
      return new JpaDataSourceReplacer(databases);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
  static class IncomingRequests {
    /** After Spring Security's filter chain, whose order is -100. */
    @Bean
    @ConditionalOnMissingBean(value = AssentFilter.class,
        parameterizedContainer = FilterRegistrationBean.class)
    FilterRegistrationBean<AssentFilter> assentFilter(AssentClient client) {
      FilterRegistrationBean<AssentFilter> filter =
          new FilterRegistrationBean<>(new AssentFilter(client));
      filter.setOrder(0);
      return filter;
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(ClientHttpRequestInterceptor.class)
  static class OutgoingRequests {
    @Bean
    AssentRequestInterceptor assentRequestInterceptor(AssentClient client,
        AssentProperties properties) {
      return new AssentRequestInterceptor(client, properties.propagateTo());
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(RestClientCustomizer.class)
  static class RestClients {
    @Bean
    RestClientCustomizer assentRestClientCustomizer(AssentRequestInterceptor interceptor,
        AssentProperties properties) {
      return builder -> { // Any interceptor makes Spring buffer the bodies of requests.
        if (!properties.propagateTo().isEmpty()) {
          builder.requestInterceptor(interceptor);
        }
      };
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.restclient.RestTemplateCustomizer")
  @SuppressWarnings("removal")
  static class RestTemplates {
    @Bean
    org.springframework.boot.restclient.RestTemplateCustomizer assentRestTemplateCustomizer(
        AssentRequestInterceptor interceptor, AssentProperties properties) {
      return template -> {
        if (!properties.propagateTo().isEmpty()) {
          template.getInterceptors().add(interceptor);
        }
      };
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  static class Actuator {
    @Bean
    @ConditionalOnMissingBean(name = "assentHealthIndicator")
    AssentHealthIndicator assentHealthIndicator(AssentClient client,
        ObjectProvider<Databases> databases, AssentProperties properties) {
      return new AssentHealthIndicator(client,
          databases.stream().flatMap(one -> one.all().stream()).map(Database::resource).distinct()
              .toList(),
          properties.promotionTimeout() != null ? properties.promotionTimeout()
              : new ClientOptions().promotionTimeout());
    }
  }
}
