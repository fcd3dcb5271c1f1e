package assent.internal.drivers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.Abort;
import assent.BranchCause;
import assent.Vectors;
import assent.internal.generated.ErrorTable.Condition;
import assent.internal.generated.ErrorTable.Phase;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class DatabaseErrorsTest {
  record Vector(Phase phase, String code, String message, BranchCause cause, boolean retryable,
      Set<Condition> conditions) {}

  @Test
  void onlyACodeWithoutALostConnectionIsConclusive() {
    SQLException error = new SQLException("wrong number of parameters", "08P01");
    assertTrue(DatabaseErrors.isConclusive(new RuntimeException(error)));
    error.setNextException(new SQLException("I/O error", "08006"));
    assertFalse(DatabaseErrors.isConclusive(error));
    assertFalse(DatabaseErrors.isConclusive(new SQLException("Connection is closed")));
  }

  @Test
  void followsTheSharedVectors() throws IOException {
    List<Vector> vectors = Vectors.read("errors.json", Vector[].class);
    assertFalse(vectors.isEmpty());
    for (Vector vector : vectors) {
      Phase phase = vector.phase();
      Exception error = new RuntimeException(Vectors.error(vector.code(), vector.message()));
      BranchCause cause = DatabaseErrors.classify(phase, error);
      if (vector.code().isEmpty()) { // In JDBC, that is the application's own exception.
        assertEquals(BranchCause.STATEMENT_FAILED, cause, vector::toString);
        continue;
      }
      Abort abort = DatabaseErrors.failure("bank", "", cause, error).abort();
      assertEquals(vector, new Vector(phase, vector.code(), vector.message(), cause,
          abort.retryable(), Stream.of(Condition.values())
              .filter(one -> DatabaseErrors.has(one, phase, error)).collect(Collectors.toSet())));
    }
  }
}
