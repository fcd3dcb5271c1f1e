package assent.spring;

import assent.AssentClient;
import assent.ClientOptions;
import assent.internal.values.Safeguards;
import assent.jakarta.AssentFilter;
import java.util.List;
import java.util.function.Supplier;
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
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizers;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.task.TaskDecorator;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.util.function.SingletonSupplier;

/**
 * Replaces Boot's transaction manager by Assent's, and connects it to HTTP and the actuator. The
 * order names the classes of both Boot 3 and Boot 4.
 */
@AutoConfiguration(afterName = {
    "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
    "org.springframework.boot.autoconfigure.jdbc.JndiDataSourceAutoConfiguration",
    "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
    "org.springframework.boot.jdbc.autoconfigure.JndiDataSourceAutoConfiguration"}, beforeName = {
    "org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration",
    "org.springframework.boot.autoconfigure.jdbc.DataSourceTransactionManagerAutoConfiguration",
    "org.springframework.boot.autoconfigure.transaction.TransactionAutoConfiguration",
    "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
    "org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration",
    "org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration"})
@EnableConfigurationProperties(AssentProperties.class)
@Import(PropagationConfiguration.class)
public final class AssentAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean
  AssentClient assentClient(AssentProperties properties, ConfigurableEnvironment environment) {
    return new AssentClient(
        properties.clientOptions().safeguards(AssentProperties.safeguards(environment)));
  }

  @Bean
  ClusterHealth assentClusterHealth(AssentClient client, ObjectProvider<Databases> databases,
      AssentProperties properties) {
    return new ClusterHealth(client,
        databases.stream().flatMap(one -> one.all().stream()).map(Database::resource).distinct()
            .toList(),
        properties.promotionTimeout() != null ? properties.promotionTimeout()
            : new ClientOptions().promotionTimeout());
  }

  @Bean
  @Lazy(false)
  JacksonEncoder assentJacksonEncoder(AssentClient client, ListableBeanFactory beans) {
    JacksonEncoder encoder = new JacksonEncoder(beans);
    client.cluster().messageEncoder().setDefaultJson(encoder);
    return encoder;
  }

  @Bean
  SetupChecks assentSetupChecks(ListableBeanFactory beans, AssentProperties properties) {
    return new SetupChecks(beans, properties);
  }

  @Bean
  static JoinedCacheInstaller assentJoinedCacheInstaller(ConfigurableListableBeanFactory beans,
      ConfigurableEnvironment environment) {
    return new JoinedCacheInstaller(beans,
        new Safeguards(AssentProperties.safeguards(environment)));
  }

  /** Applies spring.transaction.* and the application's customizers. */
  static AssentPlatformTransactionManager customize(AssentPlatformTransactionManager manager,
      ListableBeanFactory beans) {
    if (Libraries.isPresent(Boot3.CUSTOMIZERS)) {
      Boot3.customize(manager, beans);
    } else { // A lambda would put this type into a signature, and Boot 3 could not load that.
      for (var customizers : beans.getBeanProvider(TransactionManagerCustomizers.class)) {
        customizers.customize(manager);
      }
    }
    return manager;
  }

  /** For an application without a database, see {@link AssentCallerAutoConfiguration}. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnBean(DataSource.class)
  static class Transactions {
    @Bean
    Databases assentDatabases(AssentClient client, AssentProperties properties,
        ConfigurableListableBeanFactory beans, BypassGuardInstaller guards) {
      boolean safeguards = guards.isEnabled();
      if (client.cluster().isInTestMode() != properties.testMode()
          || !client.cluster().isLocalFirst()
          || safeguards != client.cluster().safeguards().areOn()) {
        throw new UnsafeSetupException("The application's AssentClient bean does not match the "
            + "starter's settings.", "Remove it, or create it with localFirst(true), safeguards("
            + safeguards + ") and testMode(" + properties.testMode() + "), as in "
            + "assent.safeguards and assent.test-mode.");
      }
      if (beans.getBeanNamesForType(AssentClient.class).length == 0) {
        throw new UnsafeSetupException("The AssentClient bean belongs to a parent context, so its "
            + "transactions would not include this context's data sources.",
            "Define it in the same context as those.");
      }
      ObjectProvider<TenantResolver> tenants = beans.getBeanProvider(TenantResolver.class);
      if (beans.getBeanNamesForType(TenantResolver.class).length > 0) {
        // The bean may depend on others that need the transaction manager.
        Supplier<TenantResolver> resolver = SingletonSupplier.of(tenants::getObject);
        client.cluster().setTenant(() -> resolver.get().currentTenant());
      }
      Databases databases = new Databases(client, properties, beans, guards::hasGuarded);
      guards.guard().activate(client.cluster(), databases);
      return databases;
    }

    @Bean
    @DependsOn("assentJacksonEncoder")
    AssentOutbox assentOutbox(AssentClient client, Databases databases,
        ObjectProvider<DataSource> sources) {
      return new AssentOutbox(client.cluster(), databases, databases.main(sources.getIfUnique()));
    }

    @Bean
    static BypassGuardInstaller assentBypassGuardInstaller(
        ObjectProvider<AssentProperties> properties, ConfigurableEnvironment environment) {
      return new BypassGuardInstaller(properties,
          new Safeguards(AssentProperties.safeguards(environment)).areOn());
    }

    /** The parameters make Spring close it before the client and the pools. */
    @Bean
    DeferredHooks assentDeferredHooks(AssentClient client, Databases databases,
        ObjectProvider<TaskDecorator> decorators) {
      return new DeferredHooks(client.cluster(), decorators);
    }

    @Bean
    @Primary
    @ConditionalOnMissingBean(name = "transactionManager")
    AssentPlatformTransactionManager transactionManager(AssentClient client, Databases databases,
        DeferredHooks hooks, ListableBeanFactory beans) {
      return customize(new AssentPlatformTransactionManager(client, databases.all(),
          Libraries.HAS_JPA ? JpaPersistenceUnit.findAll(beans, databases) : List.of(), hooks),
          beans);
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
  @ConditionalOnClass(HealthIndicator.class)
  static class Actuator {
    @Bean
    @ConditionalOnMissingBean(name = "assentHealthIndicator")
    AssentHealthIndicator assentHealthIndicator(ClusterHealth cluster) {
      return new AssentHealthIndicator(cluster);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = Boot3.CUSTOMIZERS)
  @Import(Boot3.class)
  static class OnBoot3 {}
}
