package transfer;

import java.sql.SQLException;
import javax.sql.DataSource;

/** A pool that has connections only during a measurement, because the modes share the servers. */
interface Pool {
  Database database();

  DataSource dataSource();

  /** Sets the number of connections, which may be opened on demand. */
  void resize(int size) throws SQLException;

  /** Closes all connections. The pool can be used again after {@link #resize}. */
  void drain() throws InterruptedException;
}
