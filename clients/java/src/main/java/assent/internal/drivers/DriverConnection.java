package assent.internal.drivers;

import assent.AssentException;
import assent.InvalidRequestException;
import assent.internal.values.Dialect;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The driver's own connection, below any pool. This library depends on no driver, so it calls
 * their extensions by reflection, and only here.
 */
public final class DriverConnection {
  private static final String POSTGRESQL = "org.postgresql.core.BaseConnection";
  private static final String MYSQL = "com.mysql.cj.jdbc.JdbcConnection";
  /** The type to unwrap, and its method that returns the server's id from the handshake. */
  private static final List<Map.Entry<String, String>> DRIVERS = List.of(
      Map.entry(POSTGRESQL, "getBackendPID"),
      Map.entry("org.mariadb.jdbc.MariaDbConnection", "getServerThreadId"),
      Map.entry("org.mariadb.jdbc.Connection", "getThreadId"),
      Map.entry(MYSQL, "getId"));

  private static final List<String> POSTGRESQL_GETTERS =
      List.of("getTransactionState", "getParameterStatuses", "getPrepareThreshold", "getAutosave");

  /** The extensions of one driver. Only PostgreSQL's has other getters. */
  public record Api(Class<?> type, Method handshakeId, Map<String, Method> getters) {}

  /** Any other driver, which only the test mode accepts. */
  private static final Api OTHER = new Api(Connection.class, null, Map.of());

  private final Api api;
  private final Connection connection;

  public DriverConnection(Api api, Connection pooled) throws SQLException {
    this.api = api;
    this.connection = api == OTHER ? pooled : (Connection) pooled.unwrap(api.type());
  }

  /** Finds the driver of a connection. */
  public static Api detect(String resource, Connection pooled, boolean acceptAny)
      throws SQLException {
    for (ClassLoader loader : Arrays.asList(pooled.getMetaData().getClass().getClassLoader(),
        Thread.currentThread().getContextClassLoader(), DriverConnection.class.getClassLoader())) {
      for (Map.Entry<String, String> driver : DRIVERS) {
        Api api = load(driver.getKey(), driver.getValue(), loader);
        if (api != null && pooled.isWrapperFor(api.type())) {
          return api;
        }
      }
    }
    if (acceptAny) {
      return OTHER;
    }
    throw new InvalidRequestException(resource + ": the JDBC driver '"
        + pooled.getMetaData().getDriverName() + "' " + pooled.getMetaData().getDriverVersion()
        + " is not supported, or its pool hides it from unwrap(): use pgJDBC 42.5, MariaDB "
        + "Connector/J 2.7, MySQL Connector/J 8.0.33, or a later version. Tests on another "
        + "database need the test mode (ClientOptions.testMode, or assent.test-mode in Spring)");
  }

  private static Api load(String name, String idMethod, ClassLoader loader) {
    try {
      Class<?> type = Class.forName(name, false, loader);
      Map<String, Method> getters = new HashMap<>();
      for (String getter : name.equals(POSTGRESQL) ? POSTGRESQL_GETTERS : List.<String>of()) {
        getters.put(getter, type.getMethod(getter));
      }
      return new Api(type, type.getMethod(idMethod), getters);
    } catch (ReflectiveOperationException absent) {
      return null;
    }
  }

  public Connection connection() {
    return connection;
  }

  /** Closes the socket at once, even if another thread is using it. */
  public void abort() throws SQLException, ReflectiveOperationException {
    try {
      connection.abort(Runnable::run);
    } catch (SecurityException refused) {
      if (!isPostgresql()) {
        throw refused;
      }
      // Older releases of pgJDBC check a permission, which Java 24 and later always deny.
      Method executor = api.type().getMethod("getQueryExecutor");
      executor.getReturnType().getMethod("abort").invoke(executor.invoke(connection));
    }
  }

  public boolean isPostgresql() {
    return api.type().getName().equals(POSTGRESQL);
  }

  /** Whether the database is MariaDB or MySQL. */
  public boolean usesXa() {
    return api != OTHER && !isPostgresql();
  }

  /**
   * Whether a transaction may run in autocommit mode. MySQL Connector/J assumes that none is open
   * then, and may change hosts, or reconnect inside a call and run it in the new session.
   */
  public boolean allowsXaInAutoCommit() {
    return usesXa() && !api.type().getName().equals(MYSQL);
  }

  /** It changes when the driver reconnects. */
  public long handshakeId() {
    return api == OTHER ? 0 : ((Number) invoke(api.handshakeId())).longValue();
  }

  /** PostgreSQL: whether the server has reported that no transaction is open. */
  public boolean isIdle() {
    return get("getTransactionState").toString().equals("IDLE");
  }

  /** Whether PostgreSQL has reported that the open transaction can only roll back. */
  public boolean hasFailedTransaction() {
    return isPostgresql() && get("getTransactionState").toString().equals("FAILED");
  }

  /**
   * PostgreSQL: whether one text can define and use a prepared statement, and recover from its
   * loss. With forced binary transfer the driver describes all statements before it runs the
   * first.
   */
  public boolean allowsSqlPlans() {
    return (int) get("getPrepareThreshold") >= 0 && !usesAutosave()
        && !Boolean.getBoolean("org.postgresql.forceBinary");
  }

  /** PostgreSQL: whether the driver may discard the savepoints of a text of several statements. */
  public boolean usesAutosave() {
    return !get("getAutosave").toString().equals("NEVER");
  }

  public Dialect dialect() {
    if (!isPostgresql()) {
      return usesXa() ? Dialect.MYSQL : Dialect.POSTGRESQL;
    }
    return "off".equals(
            ((Map<?, ?>) get("getParameterStatuses")).get("standard_conforming_strings"))
        ? Dialect.POSTGRESQL_BACKSLASHES : Dialect.POSTGRESQL;
  }

  public boolean isClosed() {
    try {
      return connection.isClosed();
    } catch (SQLException e) {
      return true;
    }
  }

  private Object get(String getter) {
    return invoke(api.getters().get(getter));
  }

  private Object invoke(Method method) {
    try {
      return method.invoke(connection);
    } catch (ReflectiveOperationException e) {
      throw new AssentException("the JDBC driver failed in " + method.getName(), "", false, e);
    }
  }
}
