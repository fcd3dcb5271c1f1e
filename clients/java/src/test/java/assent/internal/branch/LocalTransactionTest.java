package assent.internal.branch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import assent.Vectors;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class LocalTransactionTest {
  @Test
  void templatesAreThoseOfAllClients() throws IOException {
    assertEquals(Vectors.decode("local_commit.json", Map.class),
        Map.of("end", LocalTransaction.END, "commit", LocalTransaction.COMMIT));
  }
}
