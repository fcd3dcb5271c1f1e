package bank.hibernate;

import javax.sql.DataSource;
import javax.transaction.TransactionManager;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;

/** Configures Hibernate 5 or later for JTA without Spring. It detects the dialect itself. */
final class SessionFactories {
  private SessionFactories() {}

  static SessionFactory postgresql(TransactionManager jta, DataSource dataSource) {
    return create(jta, dataSource);
  }

  static SessionFactory mariadb(TransactionManager jta, DataSource dataSource) {
    return create(jta, dataSource);
  }

  private static SessionFactory create(TransactionManager jta, DataSource dataSource) {
    Configuration configuration = new Configuration()
        .addAnnotatedClass(Mark.class)
        .setProperty("hibernate.current_session_context_class", "jta")
        .setProperty("hibernate.transaction.coordinator_class", "jta");
    configuration.getProperties().put("hibernate.transaction.jta.platform", new Platform(jta));
    configuration.getProperties().put("hibernate.connection.datasource", dataSource);
    return configuration.buildSessionFactory();
  }
}
