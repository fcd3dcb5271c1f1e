package assent.internal.api;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Array;
import java.sql.SQLException;

/** An Array. The driver's own has a result set whose statement leads to the connection. */
final class ArrayHandle extends Handle<Array> {
  ArrayHandle(ConnectionHandle connection, Array target) {
    super(connection, target, Array.class);
  }

  /** A driver encodes its own arrays better than others. */
  static Object unwrapped(Object value) {
    return value instanceof Proxy && Proxy.getInvocationHandler(value) instanceof ArrayHandle handle
        ? handle.target : value;
  }

  @Override
  Object handle(Method method, Object[] arguments) throws SQLException {
    return wrapped(forward(method, arguments), null);
  }
}
