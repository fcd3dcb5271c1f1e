import static org.junit.jupiter.api.Assertions.assertEquals;

import assent.AssentClient;
import assent.spring.AssentAutoConfiguration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.transaction.annotation.Transactional;

/** An application's own transactional test, with safeguards and a router over H2. */
@SpringJUnitConfig({ReplicasTest.Replicated.class, TestModeTest.Starter.class})
@TestPropertySource(properties = {"assent.test-mode=true", "assent.safeguards=true",
    "assent.resource=orders", "router=true", "writer.jdbc-url=jdbc:h2:mem:writer"})
@DirtiesContext
final class TestModeTest {
  @ImportAutoConfiguration(AssentAutoConfiguration.class)
  static class Starter {}

  @Test
  @Transactional
  void runIsPartOfTheTransactionOfTheTest(@Autowired AssentClient client,
      @Autowired DataSource source) {
    JdbcTemplate jdbc = new JdbcTemplate(source);
    jdbc.execute("CREATE TABLE notes (id int)");
    client.run(tx -> jdbc.update("INSERT INTO notes VALUES (1)"));
    assertEquals(1, jdbc.queryForObject("SELECT count(*) FROM notes", int.class));
    TestTransaction.end();
    assertEquals(0, jdbc.queryForObject("SELECT count(*) FROM notes", int.class));
  }
}
