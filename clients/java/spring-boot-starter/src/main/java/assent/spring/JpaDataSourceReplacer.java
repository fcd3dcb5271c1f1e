package assent.spring;

import assent.internal.transport.Background;
import java.sql.SQLException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;

/** Gives each entity manager factory the {@link Database} view of its DataSource bean. */
final class JpaDataSourceReplacer implements BeanPostProcessor {
  private final ObjectProvider<Databases> databases;

  JpaDataSourceReplacer(ObjectProvider<Databases> databases) {
    this.databases = databases;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean instanceof LocalContainerEntityManagerFactoryBean factory) {
      databases.getObject().find(factory.getDataSource()).ifPresent(database -> {
        refuseUnsupportedDriver(database);
        factory.setDataSource(database);
      });
    }
    return bean;
  }

  /** Hibernate would only log the refusal, and then fail to determine a dialect. */
  private static void refuseUnsupportedDriver(Database database) {
    try {
      database.defaultAutoCommit();
    } catch (SQLException e) { // Whether the application can start without it is up to Hibernate.
      Background.LOG.log(System.Logger.Level.DEBUG, database.resource() + " is unavailable", e);
    }
  }
}
