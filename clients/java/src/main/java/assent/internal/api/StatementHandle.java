package assent.internal.api;

import java.lang.reflect.Method;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** A Statement, PreparedStatement or CallableStatement. */
final class StatementHandle extends Handle<Statement> {
  private final List<String> prepared; // Its SQL, or nothing for a plain Statement.
  private final List<String> batch = new ArrayList<>();

  StatementHandle(ConnectionHandle connection, Statement target, Class<? extends Statement> type,
      String sql) {
    super(connection, target, type);
    this.prepared = sql == null ? List.of() : List.of(sql);
  }

  @Override
  Object handle(Method method, Object[] arguments) throws SQLException {
    switch (method.getName()) {
      case "execute", "executeQuery", "executeUpdate", "executeLargeUpdate":
        return wrapped(execute(method, arguments), proxy);
      case "executeBatch", "executeLargeBatch":
        List<String> texts = new ArrayList<>(prepared);
        texts.addAll(batch);
        batch.clear();
        return connection.work(target, texts, false, sql -> forward(method, arguments));
      case "setBlob", "setClob", "setNClob": // PostgreSQL's driver writes a large object.
        return connection.work(target, List.of(), false, sql -> forward(method, arguments));
      case "addBatch":
        forward(method, arguments);
        if (arguments != null && arguments[0] instanceof String sql) {
          batch.add(sql);
        }
        return null;
      case "clearBatch":
        batch.clear();
        return forward(method, arguments);
      case "getConnection":
        return connection.proxy;
      case "close":
        connection.forget(target);
        return connection.results(() -> forward(method, arguments));
      case "getMoreResults":
        return connection.results(() -> forward(method, arguments));
      case "setArray", "setObject":
        arguments[1] = ArrayHandle.unwrapped(arguments[1]);
        return forward(method, arguments);
      default:
        return wrapped(forward(method, arguments), proxy);
    }
  }

  private Object execute(Method method, Object[] arguments) throws SQLException {
    if (arguments == null || !(arguments[0] instanceof String given)) {
      return connection.work(target, prepared, false, sql -> forward(method, arguments));
    }
    return connection.work(target, List.of(given), true, sql -> {
      arguments[0] = sql;
      return forward(method, arguments);
    });
  }
}
