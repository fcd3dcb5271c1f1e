package assent.internal.api;

import java.lang.reflect.Method;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;

/** A DatabaseMetaData. */
final class MetaDataHandle extends Handle<DatabaseMetaData> {
  MetaDataHandle(ConnectionHandle connection, DatabaseMetaData target) {
    super(connection, target, DatabaseMetaData.class);
  }

  @Override
  Object handle(Method method, Object[] arguments) throws SQLException {
    connection.checkNotHeld();
    return method.getName().equals("getConnection") ? connection.proxy
        : wrapped(forward(method, arguments), null);
  }
}
