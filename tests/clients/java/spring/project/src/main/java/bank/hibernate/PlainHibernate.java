package bank.hibernate;

import bank.beans.Boundary;
import bank.beans.Work;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import javax.sql.DataSource;
import javax.transaction.Transaction;
import javax.transaction.TransactionManager;
import org.hibernate.SessionFactory;

/** Hibernate directly on JTA. Spring only supplies the constructor's arguments. */
public class PlainHibernate implements Cases {
  private final TransactionManager jta;
  private final SessionFactory postgresqlSessions;
  private final SessionFactory mariadbSessions;

  PlainHibernate(TransactionManager jta, DataSource postgresql, DataSource mariadb) {
    this.jta = jta;
    this.postgresqlSessions = SessionFactories.postgresql(jta, postgresql);
    this.mariadbSessions = SessionFactories.mariadb(jta, mariadb);
  }

  @Override
  public void addTo(Transcript transcript) {
    cases("plain ", this::inNewTransaction).addTo(transcript);
  }

  Cases cases(String prefix, Boundary transaction) {
    return new SessionCases(prefix, transaction, postgresqlSessions::getCurrentSession,
        mariadbSessions::getCurrentSession);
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
