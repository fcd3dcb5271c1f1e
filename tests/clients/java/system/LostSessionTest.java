import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import assent.AssentDataSource;
import com.zaxxer.hikari.HikariDataSource;
import jakarta.transaction.RollbackException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The database ends a session inside a branch, after its last statement. */
final class LostSessionTest extends Bank {
  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void connectionIsNotPooled(String resource) throws Exception {
    HikariDataSource pool = pool(resource);
    pool.setMaximumPoolSize(1);
    AssentDataSource source = new AssentDataSource(client, resource, pool);
    boolean postgresql = resource.equals(PG);
    for (int round = 0; round < 3; round++) {
      manager.begin();
      run(source, insert("lost"));
      String id = run(source, postgresql ? "SELECT pg_backend_pid()" : "SELECT CONNECTION_ID()")
          .get(0);
      observe(resource, postgresql ? "SELECT pg_terminate_backend(" + id + ", 60000)"
          : "KILL " + id);
      if (round < 2) {
        assertThrows(RollbackException.class, manager::commit);
      } else {
        manager.rollback();
      }
      run(pool, insert("a"));
      assertEquals("a", kept(resource));
      warmUp(source);
    }
  }
}
