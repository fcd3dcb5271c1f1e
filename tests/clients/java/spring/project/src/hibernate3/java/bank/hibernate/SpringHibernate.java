package bank.hibernate;

import bank.beans.Propagations;
import bank.transcript.Cases;
import javax.sql.DataSource;
import javax.transaction.TransactionManager;
import org.hibernate.SessionFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.orm.hibernate3.annotation.AnnotationSessionFactoryBean;

/** Hibernate under Spring's transactions. */
@SuppressWarnings("deprecation") // Spring 4.3 deprecates its support for Hibernate 3.
public class SpringHibernate {
  @Bean
  AnnotationSessionFactoryBean postgresqlSessions(DataSource postgresql, TransactionManager jta) {
    return sessions(postgresql, jta, "org.hibernate.dialect.PostgreSQLDialect");
  }

  @Bean
  AnnotationSessionFactoryBean mariadbSessions(DataSource mariadb, TransactionManager jta) {
    return sessions(mariadb, jta, "org.hibernate.dialect.MySQL5InnoDBDialect");
  }

  @Bean
  Cases springCases(Propagations methods, SessionFactory postgresqlSessions,
      SessionFactory mariadbSessions) {
    return new SessionCases("spring ", methods::requiresNew, postgresqlSessions::getCurrentSession,
        mariadbSessions::getCurrentSession);
  }

  private static AnnotationSessionFactoryBean sessions(DataSource dataSource,
      TransactionManager jta, String dialect) {
    AnnotationSessionFactoryBean sessions = new AnnotationSessionFactoryBean();
    sessions.setDataSource(dataSource);
    sessions.setJtaTransactionManager(jta);
    sessions.setAnnotatedClasses(Mark.class);
    sessions.getHibernateProperties().setProperty("hibernate.dialect", dialect);
    // The default factory looks for the UserTransaction in JNDI.
    sessions.getHibernateProperties().setProperty("hibernate.transaction.factory_class",
        "org.hibernate.transaction.CMTTransactionFactory");
    return sessions;
  }
}
