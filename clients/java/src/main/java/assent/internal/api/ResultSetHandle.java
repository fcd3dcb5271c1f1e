package assent.internal.api;

import java.lang.reflect.Method;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/** A ResultSet. */
final class ResultSetHandle extends Handle<ResultSet> {
  private final Statement parent;

  ResultSetHandle(ConnectionHandle connection, Statement parent, ResultSet target) {
    super(connection, target, ResultSet.class);
    this.parent = parent;
  }

  @Override
  Object handle(Method method, Object[] arguments) throws SQLException {
    return switch (method.getName()) {
      case "getStatement" -> parent;
      case "next", "close" -> connection.results(() -> forward(method, arguments));
      case "insertRow", "updateRow", "deleteRow" ->
          connection.work(null, List.of(), false, sql -> forward(method, arguments));
      default -> wrapped(forward(method, arguments), parent);
    };
  }
}
