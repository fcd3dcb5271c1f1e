package bank.hibernate;

import bank.beans.Boundary;
import bank.beans.Work;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import javax.sql.DataSource;
import javax.transaction.Transaction;
import javax.transaction.TransactionManager;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;

/** Hibernate directly on JTA. Spring only supplies the constructor's arguments. */
public class PlainHibernate implements Cases {
  private final TransactionManager jta;
  private final SessionFactory postgresqlSessions;
  private final SessionFactory mariadbSessions;

  PlainHibernate(TransactionManager jta, DataSource postgresql, DataSource mariadb) {
    this.jta = jta;
    this.postgresqlSessions = sessions(postgresql, "org.hibernate.dialect.PostgreSQLDialect");
    this.mariadbSessions = sessions(mariadb, "org.hibernate.dialect.MySQL5InnoDBDialect");
  }

  @Override
  public void addTo(Transcript transcript) {
    cases("plain ", this::inNewTransaction).addTo(transcript);
  }

  Cases cases(String prefix, Boundary transaction) {
    return new SessionCases(prefix, transaction, postgresqlSessions, mariadbSessions);
  }

  private SessionFactory sessions(DataSource dataSource, String dialect) {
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

  private void inNewTransaction(Work work) throws Exception {
    Transaction suspended = jta.suspend();
    try {
      jta.begin();
      try {
        work.run();
      } catch (Exception e) {
        jta.rollback();
        throw e;
      }
      jta.commit();
    } finally {
      if (suspended != null) {
        jta.resume(suspended);
      }
    }
  }
}
