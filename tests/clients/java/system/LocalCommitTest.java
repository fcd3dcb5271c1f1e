import static org.junit.jupiter.api.Assertions.assertThrows;

import assent.AssentDataSource;
import com.zaxxer.hikari.HikariDataSource;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.Statement;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** The failure of a local XA commit that the conformance suite can't cause. */
final class LocalCommitTest extends Bank {
  @Test
  void anErrorOfTheJvmKeepsTheSessionOutOfThePool() throws Exception {
    connect(options().localFirst(true));
    HikariDataSource pool = pool(MY);
    pool.setMaximumPoolSize(1);
    DataSource failing = new AssentDataSource(client, MY, failAtCommit(DataSource.class, pool));
    assertThrows(StackOverflowError.class, () -> client.run(tx -> run(failing, insert("a"))));
    run(pool, insert("b"));
    assertKept("", "b");
  }

  private static <T> T failAtCommit(Class<T> type, Object target) {
    return type.cast(Proxy.newProxyInstance(Bank.class.getClassLoader(), new Class<?>[] {type},
        (proxy, method, arguments) -> {
          if (method.getName().equals("equals")) {
            return proxy == arguments[0];
          }
          if (method.getName().equals("execute") && arguments[0].toString().contains("ONE PHASE")) {
            throw new StackOverflowError();
          }
          try {
            Object result = method.invoke(target, arguments);
            Class<?> returned = method.getReturnType();
            return returned == Connection.class || returned == Statement.class
                ? failAtCommit(returned, result) : result;
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        }));
  }
}
