package assent.spring;

import assent.internal.values.Screening;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.stream.Stream;
import org.springframework.util.ClassUtils;

/** A pool's connection that reports its writes to the {@link BypassGuard}. */
final class GuardedConnection {
  /** With all interfaces, an application can still cast to its driver's. */
  private static final ClassValue<Class<?>[]> INTERFACES = new ClassValue<>() {
    @Override
    protected Class<?>[] computeValue(Class<?> type) {
      return Stream.concat(ClassUtils.getAllInterfacesForClassAsSet(type).stream(),
              Stream.of(Connection.class, Statement.class))
          .filter(one -> Modifier.isPublic(one.getModifiers()) && one.isAssignableFrom(type))
          .distinct().toArray(Class<?>[]::new);
    }
  };

  private final Connection target;
  private final Connection proxy;
  private final BypassGuard guard;
  private final String bean;

  private GuardedConnection(Connection target, BypassGuard guard, String bean) {
    this.target = target;
    this.guard = guard;
    this.bean = bean;
    this.proxy = (Connection) new Forwarder(target, null).proxy();
  }

  static Connection around(Connection target, BypassGuard guard, String bean) {
    return new GuardedConnection(target, guard, bean).proxy;
  }

  private boolean onlyReads(Statement statement, String sql) throws SQLException {
    String product = target.getMetaData().getDatabaseProductName();
    return sql != null && statement.getResultSetConcurrency() == ResultSet.CONCUR_READ_ONLY
        && Screening.onlyReads(sql, "MariaDB".equals(product) || "MySQL".equals(product));
  }

  /** For the connection or one of its statements. Only a prepared statement has its SQL here. */
  private final class Forwarder implements InvocationHandler {
    private final Object delegate;
    private final String prepared;

    Forwarder(Object delegate, String prepared) {
      this.delegate = delegate;
      this.prepared = prepared;
    }

    Object proxy() {
      return Proxy.newProxyInstance(delegate.getClass().getClassLoader(),
          INTERFACES.get(delegate.getClass()), this);
    }

    @Override
    public Object invoke(Object self, Method method, Object[] arguments) throws Throwable {
      String name = method.getName();
      Object first = arguments == null ? null : arguments[0];
      String sql = first instanceof String given ? given : prepared;
      if (name.equals("equals")) {
        return self == first;
      }
      if (name.equals("unwrap") && (first == Connection.class || first == Statement.class)
          && ((Class<?>) first).isInstance(self)) {
        return self;
      }
      if (delegate instanceof Statement statement && name.startsWith("execute")
          && guard.isInTransaction() && !onlyReads(statement, sql)) {
        guard.beforeWrite(bean);
      }
      Object result;
      try {
        result = method.invoke(delegate, arguments);
      } catch (InvocationTargetException e) {
        throw e.getCause();
      }
      return switch (name) {
        case "createStatement", "prepareStatement", "prepareCall" ->
            new Forwarder(result, sql).proxy();
        case "getConnection" -> method.getReturnType() == Connection.class ? proxy : result;
        default -> result;
      };
    }
  }
}
