package bank.beans;

import com.zaxxer.hikari.HikariDataSource;
import java.util.Objects;

/** The two databases. Their JDBC URLs are in POSTGRESQL_JDBC_URL and MARIADB_JDBC_URL. */
public enum Database {
  POSTGRESQL,
  MARIADB;

  static final int POOL_SIZE = 16;

  /** Returns the JDBC URL. */
  public String url() {
    String variable = name() + "_JDBC_URL";
    return Objects.requireNonNull(System.getenv(variable), variable);
  }

  /** Returns a new pool of plain connections, which starts at its first use. */
  public HikariDataSource pool() {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url());
    pool.setMinimumIdle(0);
    pool.setMaximumPoolSize(POOL_SIZE);
    return pool;
  }
}
