package assent.internal.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;

import assent.AbortedException;
import assent.HeuristicException;
import assent.OutcomeUnknownException;
import assent.Result;
import assent.Vectors;
import assent.internal.drivers.DatabaseErrors;
import assent.v1.Common;
import assent.v1.TransactionServiceOuterClass.CommitReply;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class VerdictTest {
  record Reply(String outcome, boolean applied, boolean heuristic) {
    Result result() {
      CommitReply.Builder reply = CommitReply.newBuilder().setApplied(applied)
          .setOutcome(Common.Outcome.valueOf("OUTCOME_" + outcome)).setHeuristic(heuristic);
      if (outcome.equals("COMMITTED") && !applied) {
        reply.addPendingBuilder().setGid("gid");
      }
      return Replies.of("gtrid", reply.build());
    }
  }

  record Failure(String code, String message) {}

  record Vector(String name, Reply reply, Failure finishError, Reply verdict,
      boolean awaitsVerdict, String result) {}

  static List<Vector> followsTheSharedVectors() throws IOException {
    return Vectors.read("outcomes.json", Vector[].class);
  }

  @ParameterizedTest
  @MethodSource
  void followsTheSharedVectors(Vector vector) {
    Failure failure = vector.finishError();
    boolean missing = failure != null
        && DatabaseErrors.branchVanished(Vectors.error(failure.code(), failure.message()));
    AtomicBoolean asked = new AtomicBoolean();
    String told = "COMMITTED";
    try {
      Result result =
          Verdict.await(vector.reply().result(), missing ? Set.of("gid") : Set.of(), condition -> {
            asked.set(true);
            return Optional.ofNullable(vector.verdict()).map(Reply::result).filter(condition);
          });
      Verdict.requireCommitted(result, null, () -> new HeuristicException("", "", false, null));
    } catch (AbortedException e) {
      told = "ABORTED";
    } catch (OutcomeUnknownException e) {
      told = "UNKNOWN";
    } catch (HeuristicException e) {
      told = "VIOLATED";
    }
    assertEquals(vector.result(), told, vector.name());
    assertEquals(vector.awaitsVerdict(), asked.get(), vector.name());
  }
}
