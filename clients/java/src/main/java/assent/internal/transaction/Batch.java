package assent.internal.transaction;

import assent.AlreadyCommittedException;
import assent.AssentException;
import assent.BatchResult;
import assent.BatchStatement;
import assent.HeuristicException;
import assent.InvalidRequestException;
import assent.OutcomeUnknownException;
import assent.Result;
import assent.Sql;
import assent.internal.transport.Backoff;
import assent.internal.transport.CallFailure;
import assent.internal.transport.Deadlines;
import assent.internal.transport.Routes;
import assent.internal.transport.Trace;
import assent.internal.transport.Verb;
import assent.internal.values.Checks;
import assent.internal.values.Parameters;
import assent.internal.values.RowReader;
import assent.internal.values.Settings;
import assent.v1.BatchServiceOuterClass;
import assent.v1.BatchServiceOuterClass.BatchReply;
import assent.v1.BatchServiceOuterClass.BatchRequest;
import assent.v1.BranchServiceOuterClass;
import assent.v1.BranchServiceOuterClass.IsolationLevel;
import assent.v1.Common;
import assent.v1.TransactionServiceOuterClass.CommitReply;
import assent.v1.TransactionServiceOuterClass.CommitRequest;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;

/** A whole transaction in one call. */
public final class Batch implements Admission.Activity {
  private static final int BYTES_MAX = 1 << 20;
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  private final Shared shared;
  private final Settings options;
  private final List<BatchStatement> statements;
  /** The error of an attempt that may have committed, or may still do so. */
  private CallFailure lost;

  public Batch(Cluster cluster, Settings options, List<BatchStatement> statements) {
    Checks.count("the batch", Checks.present("statements", statements).size(), 1, 100);
    this.shared = cluster.shared;
    this.options = options;
    this.statements = statements.stream().map(one -> Checks.present("a statement", one)).toList();
  }

  public BatchResult run() {
    Bodies.refuseNesting();
    shared.admission.enter(this);
    try {
      return retry();
    } catch (AlreadyCommittedException | HeuristicException e) {
      throw e;
    } catch (AssentException e) {
      if (lost == null) {
        throw e;
      }
      throw new OutcomeUnknownException("the batch may have committed (" + lost.getMessage() + "): "
          + (options.key().isEmpty() ? "check the data before you repeat it, or give it a key"
              : "repeat it with the same key"), "");
    } finally {
      shared.admission.leave(this);
    }
  }

  @Override
  public long nanosToWait(Deadline grace, Duration commitTimeout) {
    return Long.MAX_VALUE; // It runs no application code, and its calls have timeouts.
  }

  private BatchResult retry() {
    Deadline giveUp = Deadlines.after(options.retryFor());
    Backoff backoff = new Backoff(Bodies.PAUSE_MAX);
    while (true) {
      try {
        return read(send(request()));
      } catch (AssentException e) {
        if (!e.retryable() || !mayRepeat() || !backoff.pause(Duration.ZERO, giveUp, true)) {
          throw e;
        }
      }
    }
  }

  private boolean mayRepeat() {
    return lost == null || !options.key().isEmpty();
  }

  private BatchRequest request() {
    BatchRequest.Builder request = BatchRequest.newBuilder().setClientKey(options.key())
        .setLabel(options.label()).setTimeoutMs(Deadlines.millis(options.timeout()))
        .setProtocol(options.wireProtocol());
    if (options.serializable()) {
      request.setIsolation(IsolationLevel.ISOLATION_LEVEL_SERIALIZABLE);
    }
    for (BatchStatement statement : statements) {
      Sql sql = statement.sql();
      BranchServiceOuterClass.Statement encoded = Parameters.encode(sql, !sql.parameters().isEmpty()
          && shared.kinds.of(statement.resource()).equals("postgresql"), false);
      BatchServiceOuterClass.BatchStatement.Builder wire = request.addStatementsBuilder()
          .setResource(statement.resource()).setSql(encoded.getSql())
          .addAllParameters(encoded.getParametersList());
      if (sql.expected() >= 0) {
        wire.setExpect(sql.expected());
      }
    }
    return request.build();
  }

  private BatchReply send(BatchRequest request) {
    if (request.getSerializedSize() > BYTES_MAX) {
      throw new InvalidRequestException("the batch has " + request.getSerializedSize()
          + " bytes, and the limit is " + BYTES_MAX + ": use AssentClient.run");
    }
    try {
      return shared.coordinators.call(new Trace(options.traceparent()).on(Verb.BATCH), null)
          .waitingUpTo(options.timeout().isZero() ? DEFAULT_TIMEOUT : options.timeout())
          .unless(failure -> {
            note(failure);
            return !mayRepeat();
          }).send(request, shared.timeouts.begin());
    } catch (CallFailure failure) {
      note(failure);
      throw Failures.notStarted(failure, "");
    }
  }

  private void note(CallFailure failure) {
    if (failure.ambiguous() && failure.mayAskAgain()) {
      lost = failure;
    }
  }

  private BatchResult read(BatchReply reply) {
    String gtrid = reply.getGtrid();
    if (reply.getAlreadyCommitted()) {
      throw Failures.alreadyCommitted(gtrid, options.key());
    }
    Result result = Replies.of(gtrid, decision(reply));
    Verdict.requireCommitted(result, null, () -> Confirmation.heuristic(shared, result));
    return new BatchResult(result, reply.getResultsList().stream().map(RowReader::read).toList());
  }

  private CommitReply decision(BatchReply reply) {
    if (Replies.isSettled(reply.getOutcome())) {
      Common.Abort.Builder abort = reply.getAbort().toBuilder();
      if (reply.hasFailedStatement()) {
        abort.setMessage(
            "statement " + (reply.getFailedStatement() + 1) + ": " + abort.getMessage());
      }
      return CommitReply.newBuilder().setOutcome(reply.getOutcome()).setApplied(reply.getApplied())
          .addAllPending(reply.getPendingList()).setAbort(abort).setHeuristic(reply.getHeuristic())
          .build();
    }
    String gtrid = reply.getGtrid();
    try { // The statements have succeeded, and the leader has changed.
      return shared.coordinators.call(Verb.COMMIT, Routes.groupOf(gtrid))
          .until(answer -> Replies.isSettled(answer.getOutcome()))
          .send(CommitRequest.newBuilder().setGtrid(gtrid).build(), shared.timeouts.commit());
    } catch (CallFailure failure) {
      throw Failures.unknown(gtrid, failure.getMessage());
    }
  }
}
