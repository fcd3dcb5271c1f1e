package bank.beans;

import bitronix.tm.BitronixTransactionManager;
import bitronix.tm.TransactionManagerServices;
import bitronix.tm.resource.jdbc.PoolingDataSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.transaction.jta.JtaTransactionManager;

/** The transaction manager and the data sources: Bitronix with its own pool. */
public class BitronixBeans {
  @Bean(destroyMethod = "shutdown")
  @DependsOn({"postgresql", "mariadb"})
  BitronixTransactionManager jta() {
    return TransactionManagerServices.getTransactionManager();
  }

  @Bean
  JtaTransactionManager transactionManager(BitronixTransactionManager jta) {
    return new JtaTransactionManager(jta, jta);
  }

  @Bean(initMethod = "init")
  PoolingDataSource postgresql() {
    return pool("bank_pg", "org.postgresql.xa.PGXADataSource", Database.POSTGRESQL.url());
  }

  @Bean(initMethod = "init")
  PoolingDataSource mariadb() {
    // Without this option, MariaDB refuses the XA START JOIN that resumes a transaction.
    return pool("bank_my", "org.mariadb.jdbc.MariaDbDataSource",
        Database.MARIADB.url() + "&pinGlobalTxToPhysicalConnection=true");
  }

  private static PoolingDataSource pool(String name, String xaDataSource, String url) {
    PoolingDataSource pool = new PoolingDataSource();
    pool.setUniqueName(name);
    pool.setClassName(xaDataSource);
    pool.getDriverProperties().setProperty("url", url);
    pool.setMaxPoolSize(Database.POOL_SIZE);
    pool.setAllowLocalTransactions(true);
    pool.setShareTransactionConnections(true);
    return pool;
  }
}
