package bank.hibernate;

import bank.beans.Propagations;
import bank.transcript.Cases;
import java.util.function.Supplier;
import javax.persistence.EntityManagerFactory;
import javax.sql.DataSource;
import javax.transaction.TransactionManager;
import org.hibernate.Session;
import org.springframework.context.annotation.Bean;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

/** Hibernate as the JPA provider under Spring's transactions. */
public class SpringHibernate {
  @Bean
  LocalContainerEntityManagerFactoryBean postgresqlUnit(DataSource postgresql,
      TransactionManager jta) {
    return unit("postgresql", postgresql, jta);
  }

  @Bean
  LocalContainerEntityManagerFactoryBean mariadbUnit(DataSource mariadb, TransactionManager jta) {
    return unit("mariadb", mariadb, jta);
  }

  @Bean
  Cases springCases(Propagations methods, EntityManagerFactory postgresqlUnit,
      EntityManagerFactory mariadbUnit) {
    return new SessionCases("spring ", methods::requiresNew, current(postgresqlUnit),
        current(mariadbUnit));
  }

  private static Supplier<Session> current(EntityManagerFactory factory) {
    return () ->
        EntityManagerFactoryUtils.getTransactionalEntityManager(factory).unwrap(Session.class);
  }

  private static LocalContainerEntityManagerFactoryBean unit(String name, DataSource dataSource,
      TransactionManager jta) {
    LocalContainerEntityManagerFactoryBean unit = new LocalContainerEntityManagerFactoryBean();
    unit.setPersistenceUnitName(name);
    unit.setJtaDataSource(dataSource);
    unit.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    unit.setPackagesToScan(Mark.class.getPackageName());
    unit.getJpaPropertyMap().put("hibernate.transaction.jta.platform", new Platform(jta));
    return unit;
  }
}
