package transfer;

import static java.util.concurrent.TimeUnit.SECONDS;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;

/** HikariCP, for the modes that work on plain connections. */
record HikariPool(Database database, HikariDataSource dataSource) implements Pool {
  private static final long RETURN_TIMEOUT_NS = SECONDS.toNanos(30);

  static HikariPool of(Database database) {
    HikariDataSource source = new HikariDataSource();
    source.setJdbcUrl(database.jdbcUrl());
    // No timer opens, tests or closes a connection.
    source.setMinimumIdle(0);
    source.setIdleTimeout(0);
    source.setMaxLifetime(0);
    source.setKeepaliveTime(0);
    return new HikariPool(database, source);
  }

  @Override
  public void resize(int size) {
    dataSource.setMaximumPoolSize(size);
  }

  /** Waits for the sessions that a called service or Seata still holds. */
  @Override
  public void drain() throws InterruptedException {
    HikariPoolMXBean pool = dataSource.getHikariPoolMXBean();
    long deadline = System.nanoTime() + RETURN_TIMEOUT_NS;
    while (pool.getActiveConnections() > 0) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(database.resource() + ": a connection was not returned");
      }
      Thread.sleep(1); // HikariCP does not signal the return of a connection.
    }
    pool.softEvictConnections();
  }
}
