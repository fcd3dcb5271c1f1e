package bank.transfer;

import com.zaxxer.hikari.HikariDataSource;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Sits between each pool and its driver, and stops a commit at a chosen statement. The thread that
 * reaches it prints "halted" and never continues.
 */
class Breakpoint implements BeanPostProcessor {
  /** Where a thread stops. */
  enum Place {
    AFTER_PREPARE("PREPARE TRANSACTION|XA PREPARE"),
    BEFORE_COMMIT("COMMIT PREPARED|XA COMMIT");

    private final Pattern statement;

    Place(String statement) {
      this.statement = Pattern.compile(statement);
    }
  }

  private final AtomicInteger passes = new AtomicInteger();
  private volatile Place place;

  /** Lets {@code skipped} statements pass the place, and stops all later ones. */
  void set(Place where, int skipped) {
    passes.set(skipped);
    place = where;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean instanceof HikariDataSource) {
      HikariDataSource pool = (HikariDataSource) bean;
      pool.setDataSource(
          (DataSource) watch(DataSource.class, new DriverManagerDataSource(pool.getJdbcUrl()), ""));
    }
    return bean;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    return bean;
  }

  /** Wraps a data source, connection or statement. A prepared statement comes with its SQL. */
  private Object watch(Class<?> type, Object target, String preparedSql) {
    return Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {type},
        (proxy, method, arguments) -> {
          String sql = arguments != null && arguments[0] instanceof String
              ? (String) arguments[0] : preparedSql;
          String executed = method.getName().startsWith("execute") ? sql : "";
          reach(Place.BEFORE_COMMIT, executed);
          Object result = invoke(method, target, arguments);
          reach(Place.AFTER_PREPARE, executed);
          Class<?> returned = method.getReturnType();
          return returned == Connection.class || Statement.class.isAssignableFrom(returned)
              ? watch(returned, result, sql) : result;
        });
  }

  private void reach(Place here, String sql) {
    if (here == place && here.statement.matcher(sql).find() && passes.getAndDecrement() <= 0) {
      System.out.println("halted");
      new Semaphore(0).acquireUninterruptibly();
    }
  }

  private static Object invoke(Method method, Object target, Object[] arguments) throws Throwable {
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
