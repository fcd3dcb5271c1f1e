package assent.spring;

import assent.AssentClient;
import assent.AssentDataSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** Assigns resources to DataSource beans. Every such bean must have one, or be excluded. */
final class Databases {
  private final List<Database> all = new ArrayList<>();
  private final List<DataSource> excluded = new ArrayList<>();

  Databases(AssentClient client, AssentProperties properties,
      ConfigurableListableBeanFactory beans) {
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
      all.add(new Database(client.cluster(), resource, pool));
    });
    sources.forEach((bean, source) -> {
      if (!accountsFor(source)) {
        throw new UnsafeSetupException("The DataSource bean '" + bean + "' has no Assent "
            + "resource, so its statements would not be part of any transaction.",
            "Set assent.resources." + bean + " to the database's name in its agent's "
            + "configuration, or list the bean in assent.excluded-data-sources.");
      }
    });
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
    for (DataSource inner = pool; inner != null;
        inner = inner instanceof DelegatingDataSource outer ? outer.getTargetDataSource() : null) {
      if (inner instanceof AssentDataSource || inner instanceof TransactionAwareDataSourceProxy) {
        throw new UnsafeSetupException(subject + "is wrapped in "
            + inner.getClass().getSimpleName() + ".", "Give the resource to the pool itself.");
      }
      if (inner instanceof AbstractRoutingDataSource) {
        throw new UnsafeSetupException(subject + "routes to several databases, but a resource is "
            + "one database.", "Define a DataSource bean with a resource for each target, and let "
            + "the application choose among those.");
      }
    }
  }

  List<Database> all() {
    return all;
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
