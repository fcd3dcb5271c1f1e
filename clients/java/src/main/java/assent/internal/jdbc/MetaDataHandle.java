package assent.internal.jdbc;

import java.lang.reflect.Method;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;

/** A DatabaseMetaData. */
final class MetaDataHandle extends Handle<DatabaseMetaData> {
  private final ConnectionHandle connection;

  MetaDataHandle(ConnectionHandle connection, DatabaseMetaData target) {
    super(target, DatabaseMetaData.class);
    this.connection = connection;
  }

  @Override
  ConnectionHandle connection() {
    return connection;
  }

  @Override
  Object handle(Method method, Object[] arguments) throws SQLException {
    return method.getName().equals("getConnection") ? connection.proxy
        : wrapped(forward(method, arguments), null);
  }
}
