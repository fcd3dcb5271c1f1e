package transfer;

import com.mysql.cj.jdbc.JdbcConnection;
import com.mysql.cj.jdbc.MysqlXAConnection;
import io.seata.core.context.RootContext;
import io.seata.rm.datasource.xa.ConnectionProxyXA;
import io.seata.rm.datasource.xa.DataSourceProxyXA;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.XAConnection;
import org.mariadb.jdbc.MariaDbPoolConnection;
import org.postgresql.core.BaseConnection;
import org.postgresql.xa.PGXAConnection;

/**
 * Seata's data source, on the drivers that the other modes use. Seata itself can make an
 * XAConnection only from a connection of MariaDB Connector/J 2, or of MySQL Connector/J 8 or older.
 */
final class SeataDataSource extends DataSourceProxyXA {
  private final Database.Kind kind;

  SeataDataSource(HikariPool pool) {
    super(pool.dataSource());
    kind = pool.database().kind();
  }

  @Override
  protected Connection getConnectionProxy(Connection connection) throws SQLException {
    return RootContext.inGlobalTransaction() ? proxy(connection) : connection;
  }

  @Override
  protected Connection getConnectionProxyXA() throws SQLException {
    return proxy(dataSource.getConnection());
  }

  private Connection proxy(Connection pooled) throws SQLException {
    ConnectionProxyXA proxy =
        new ConnectionProxyXA(pooled, xaConnection(pooled), this, RootContext.getXID());
    proxy.init();
    return proxy;
  }

  private XAConnection xaConnection(Connection pooled) throws SQLException {
    return switch (kind) {
      case POSTGRESQL -> new PGXAConnection(pooled.unwrap(BaseConnection.class));
      case MYSQL -> new MysqlXAConnection(pooled.unwrap(JdbcConnection.class), false);
      case MARIADB -> {
        org.mariadb.jdbc.Connection physical = pooled.unwrap(org.mariadb.jdbc.Connection.class);
        XAConnection xa = new MariaDbPoolConnection(physical);
        physical.setPoolConnection(null); // Otherwise HikariCP could no longer close it.
        yield xa;
      }
    };
  }
}
