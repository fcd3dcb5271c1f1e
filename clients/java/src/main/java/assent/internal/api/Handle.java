package assent.internal.api;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Wrapper;

/** A proxy for one of the driver's objects. */
abstract class Handle<T> implements InvocationHandler {
  final ConnectionHandle connection;
  final T target;
  final T proxy;

  /** The connection is null for a ConnectionHandle itself. */
  Handle(ConnectionHandle connection, T target, Class<? extends T> type) {
    this.connection = connection == null ? (ConnectionHandle) this : connection;
    this.target = target;
    this.proxy = type.cast(
        Proxy.newProxyInstance(Handle.class.getClassLoader(), new Class<?>[] {type}, this));
  }

  /** Handles all methods but those of Object and Wrapper. */
  abstract Object handle(Method method, Object[] arguments) throws SQLException;

  @Override
  public final Object invoke(Object self, Method method, Object[] arguments) throws SQLException {
    if (method.getDeclaringClass() == Object.class) {
      return switch (method.getName()) {
        case "equals" -> self == arguments[0];
        case "hashCode" -> System.identityHashCode(self);
        default -> target.toString();
      };
    }
    if (method.getDeclaringClass() != Wrapper.class) {
      return handle(method, arguments);
    }
    boolean unwrap = method.getName().equals("unwrap");
    if (((Class<?>) arguments[0]).isInstance(self)) {
      return unwrap ? self : true;
    }
    Object result = forward(method, arguments);
    if (unwrap) {
      connection.expose();
    }
    return result;
  }

  /** Calls the driver. */
  final Object forward(Method method, Object[] arguments) throws SQLException {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof RuntimeException unchecked) {
        throw unchecked;
      } else if (e.getCause() instanceof Error error) {
        throw error;
      }
      throw e.getCause() instanceof SQLException error ? error : new SQLException(e.getCause());
    } catch (IllegalAccessException e) {
      throw new AssertionError(e);
    }
  }

  /** Wraps the results from which the driver's connection could otherwise be reached. */
  final Object wrapped(Object result, Statement parent) {
    if (result instanceof ResultSet rows) {
      return new ResultSetHandle(connection, parent, rows).proxy;
    }
    return result instanceof java.sql.Array array ? new ArrayHandle(connection, array).proxy
        : result;
  }
}
