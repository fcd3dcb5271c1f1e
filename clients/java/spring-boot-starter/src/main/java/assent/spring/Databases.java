package assent.spring;

import assent.AssentClient;
import assent.internal.transport.Background;
import assent.internal.values.Safeguards;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/**
 * Assigns resources to DataSource beans. Every such bean must have one, be a target of a bean that
 * has one, or be excluded.
 */
final class Databases {
  private final List<Database> all = new ArrayList<>();
  private final Map<String, Database> byBean = new HashMap<>();
  private final List<DataSource> excluded = new ArrayList<>();

  Databases(AssentClient client, AssentProperties properties,
      ConfigurableListableBeanFactory beans, Predicate<String> isGuarded) {
    Safeguards safeguards = client.cluster().safeguards();
    Map<String, DataSource> sources = beans.getBeansOfType(DataSource.class);
    for (String bean : properties.excludedDataSources()) {
      excluded.add(named(bean, sources, "assent.excluded-data-sources"));
    }
    Map<String, String> resources = new LinkedHashMap<>(properties.resources());
    if (properties.resource() != null) {
      resources.put(primary(beans, sources), properties.resource());
    }
    resources.forEach((bean, resource) -> {
      DataSource pool = named(bean, sources, "assent.resources");
      checkPool(bean, pool);
      Database database = new Database(client.cluster(), resource, pool, isGuarded.test(bean));
      all.add(database);
      byBean.put(bean, database);
      if (safeguards.areOn() && !isGuarded.test(bean)) {
        Background.LOG.log(System.Logger.Level.WARNING, "The DataSource bean '" + bean + "' allows "
            + "no proxy, so Assent can't refuse writes that bypass a transaction through its "
            + "getConnection(), and refuses callers' transactions. Wrap the pool in a "
            + "DelegatingDataSource");
      }
    });
    sources.forEach((bean, source) -> checkOther(bean, source, safeguards));
    if (all.isEmpty()) {
      throw new UnsafeSetupException("No DataSource bean has an Assent resource.",
          "Set assent.resource, or remove the starter.");
    }
  }

  private static String primary(ConfigurableListableBeanFactory beans,
      Map<String, DataSource> sources) {
    try {
      return beans.resolveNamedBean(DataSource.class).getBeanName();
    } catch (NoSuchBeanDefinitionException e) {
      throw new UnsafeSetupException("assent.resource needs one primary DataSource bean, but the "
          + "beans are " + sources.keySet() + ".", "Set assent.resources.BEAN for each instead.");
    }
  }

  private static DataSource named(String bean, Map<String, DataSource> sources, String property) {
    if (!sources.containsKey(bean)) {
      throw new UnsafeSetupException(property + " names '" + bean + "', which is no DataSource "
          + "bean.", "Use one of " + sources.keySet() + ".");
    }
    return sources.get(bean);
  }

  private void checkPool(String bean, DataSource pool) {
    String subject = "The DataSource bean '" + bean + "' ";
    if (isExcluded(pool) || find(pool).isPresent()) {
      throw new UnsafeSetupException(subject + "is named twice in the properties of Assent.",
          "Give it one resource, or exclude it.");
    }
    for (DataSource inner : DataSources.withTargets(pool).toList()) {
      if (DataSources.takesPart(inner)) {
        throw new UnsafeSetupException(subject + "is wrapped in "
            + inner.getClass().getSimpleName() + ".", "Give the resource to the pool itself.");
      }
      if (inner instanceof AbstractRoutingDataSource && !DataSources.isLazy(pool)) {
        throw new UnsafeSetupException(subject + "routes to several databases, but a resource is "
            + "one database.", "If they are a primary and its read replicas, wrap the router in a "
            + "LazyConnectionDataSourceProxy. Otherwise define a DataSource bean with a resource "
            + "for each target, and let the application choose among those.");
      }
    }
  }

  /** Refuses a bean whose statements would unexpectedly be outside transactions. */
  private void checkOther(String bean, DataSource source, Safeguards safeguards) {
    if (find(source).isPresent()
        || all.stream().anyMatch(one -> DataSources.leadsTo(one.getWrappedObject(), source))) {
      return;
    }
    String subject = "The DataSource bean '" + bean + "' ";
    Optional<Database> behind = all.stream()
        .filter(one -> DataSources.leadsTo(source, one.getWrappedObject())).findAny();
    if (behind.isPresent() && (!isExcluded(source) || safeguards.apply("An excluded DataSource "
        + "bean borrows from a resource's pool, and transactions do not roll back its writes"))) {
      throw new UnsafeSetupException(subject + "borrows from the pool of the resource "
          + behind.get().resource() + ", but transactions would not roll back its writes.",
          "Give the resource to '" + bean + "' instead of its targets, and exclude only the pools "
          + "of read replicas. For work outside transactions, give it a pool of its own.");
    }
    if (!isExcluded(source)) {
      throw new UnsafeSetupException(subject + "has no Assent resource, so its statements would "
          + "not be part of any transaction.", "Set assent.resources." + bean + " to the "
          + "database's name in its agent's configuration. If it is a read replica, or is meant "
          + "to stay outside transactions, list it in assent.excluded-data-sources.");
    }
  }

  List<Database> all() {
    return all;
  }

  /** The primary bean's database (the bean may be null), or else the only one. Otherwise null. */
  Database main(DataSource primary) {
    return find(primary).orElse(all.size() == 1 ? all.get(0) : null);
  }

  /** Null if the bean has no resource. */
  Database ofBean(String name) {
    return byBean.get(name);
  }

  Optional<Database> find(DataSource source) {
    DataSource pool = withoutProxy(source);
    return all.stream().filter(one -> one == pool || one.getWrappedObject() == pool).findAny();
  }

  boolean isExcluded(DataSource source) {
    return excluded.stream().anyMatch(one -> one == source || one == withoutProxy(source));
  }

  boolean accountsFor(DataSource source) {
    return isExcluded(source) || find(source).isPresent();
  }

  /** That proxy uses the connection that is bound to its target. */
  private static DataSource withoutProxy(DataSource source) {
    return source instanceof TransactionAwareDataSourceProxy proxy ? proxy.getTargetDataSource()
        : source;
  }
}
