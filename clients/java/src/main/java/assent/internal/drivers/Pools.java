package assent.internal.drivers;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import java.util.Set;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;

/** Observes the connection pools that this library knows. */
public final class Pools {
  /** The pools of Tomcat, c3p0, Agroal and Druid are missing, because they have checkout hooks. */
  private static final Set<String> PLAIN = Set.of("com.zaxxer.hikari.HikariDataSource",
      "org.apache.commons.dbcp2.BasicDataSource", "org.apache.tomcat.dbcp.dbcp2.BasicDataSource",
      "org.springframework.jdbc.datasource.DriverManagerDataSource",
      "org.springframework.jdbc.datasource.SimpleDriverDataSource",
      "org.postgresql.ds.PGSimpleDataSource", "org.mariadb.jdbc.MariaDbDataSource",
      "com.mysql.cj.jdbc.MysqlDataSource");

  private Pools() {}

  /** Whether its getConnection is known to run no code of the application. A subclass may. */
  public static boolean isPlain(DataSource pool) {
    return PLAIN.contains(pool.getClass().getName());
  }

  /** Reports whether a request waits for a connection to be returned. Null for an unknown pool. */
  public static BooleanSupplier exhaustion(DataSource pool) {
    try {
      return Hikari.exhaustion(pool);
    } catch (NoClassDefFoundError absent) {
      return null;
    }
  }

  /** A separate class, because the application may not have HikariCP. */
  private static final class Hikari {
    static BooleanSupplier exhaustion(DataSource pool) {
      if (!(pool instanceof HikariDataSource hikari)) {
        return null;
      }
      return () -> {
        HikariPoolMXBean state = hikari.getHikariPoolMXBean();
        return state != null && state.getThreadsAwaitingConnection() > 0
            && state.getActiveConnections() >= hikari.getMaximumPoolSize();
      };
    }
  }
}
