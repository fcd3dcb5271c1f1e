package assent.internal.drivers;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;

/** Observes the connection pools that this library knows. */
public final class Pools {
  private Pools() {}

  /** Tells whether a request waits for a connection to be returned. Null for an unknown pool. */
  public static BooleanSupplier exhaustion(DataSource pool) {
    try {
      return Hikari.exhaustion(pool);
    } catch (NoClassDefFoundError absent) {
      return null;
    }
  }

  /** A class of its own, because the application may not have HikariCP. */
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
