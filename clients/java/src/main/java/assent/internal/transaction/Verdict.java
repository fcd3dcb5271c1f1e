package assent.internal.transaction;

import assent.HeuristicException;
import assent.Result;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The rules that turn a coordinator's replies into the application's result or exception. */
final class Verdict {
  /** Polls the status until it satisfies the condition. Empty after a timeout. */
  interface Inquiry {
    Optional<Result> until(Predicate<Result> condition);
  }

  private Verdict() {}

  /** If this process finds a prepared branch missing, only its agent knows how it has ended. */
  static Result await(Result decided, Set<String> missing, Inquiry inquiry) {
    if (missing.isEmpty() || !decided.committed() || decided.applied() || decided.heuristic()) {
      return decided;
    }
    return inquiry.until(now -> now.committed() && (now.heuristic()
            || now.pending().stream().noneMatch(one -> missing.contains(one.gid()))))
        .orElseThrow(() -> Failures.unknown(decided.gtrid(), "the decision was to commit, but "
            + missing + " had already ended, and no agent has confirmed how"));
  }

  /** Throws the exception for any other result. The cause of an abort may be null. */
  static void requireCommitted(Result result, Throwable cause,
      Supplier<HeuristicException> heuristic) {
    if (result.heuristic()) {
      throw heuristic.get();
    }
    if (result.aborted()) {
      throw Failures.aborted(result, cause);
    }
    if (!result.committed()) {
      throw Failures.unknown(result.gtrid(), "it has expired");
    }
  }
}
