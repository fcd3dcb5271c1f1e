package bank.hibernate;

import javax.sql.DataSource;
import javax.transaction.TransactionManager;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;

/** Configures Hibernate 3 for JTA without Spring. */
final class SessionFactories {
  private SessionFactories() {}

  static SessionFactory postgresql(TransactionManager jta, DataSource dataSource) {
    return create(jta, dataSource, "org.hibernate.dialect.PostgreSQLDialect");
  }

  static SessionFactory mariadb(TransactionManager jta, DataSource dataSource) {
    return create(jta, dataSource, "org.hibernate.dialect.MySQL5InnoDBDialect");
  }

  private static SessionFactory create(TransactionManager jta, DataSource dataSource,
      String dialect) {
    Configuration configuration = new Configuration()
        .addAnnotatedClass(Mark.class)
        .setProperty("hibernate.dialect", dialect)
        .setProperty("hibernate.current_session_context_class", "jta")
        .setProperty("hibernate.transaction.factory_class",
            "org.hibernate.transaction.CMTTransactionFactory")
        .setProperty("hibernate.transaction.manager_lookup_class", ManagerLookup.class.getName())
        .setProperty("hibernate.connection.provider_class", Connections.class.getName());
    configuration.getProperties().put(ManagerLookup.PROPERTY, jta);
    configuration.getProperties().put(Connections.PROPERTY, dataSource);
    return configuration.buildSessionFactory();
  }
}
