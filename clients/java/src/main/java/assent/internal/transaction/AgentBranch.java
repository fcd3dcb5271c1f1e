package assent.internal.transaction;

import assent.Abort;
import assent.AbortCause;
import assent.AbortedException;
import assent.AssentException;
import assent.BranchCause;
import assent.InvalidRequestException;
import assent.PublishedMessage;
import assent.Row;
import assent.Rows;
import assent.Sql;
import assent.StatementException;
import assent.internal.transport.Agents;
import assent.internal.transport.CallFailure;
import assent.internal.transport.Deadlines;
import assent.internal.transport.Server;
import assent.internal.transport.Verb;
import assent.internal.values.Parameters;
import assent.internal.values.PublishCall;
import assent.internal.values.RowReader;
import assent.v1.BranchServiceOuterClass;
import assent.v1.BranchServiceOuterClass.BranchRefusal;
import assent.v1.BranchServiceOuterClass.BranchVerdict;
import assent.v1.BranchServiceOuterClass.ExecutePart;
import assent.v1.BranchServiceOuterClass.ExecuteReply;
import assent.v1.BranchServiceOuterClass.ExecuteRequest;
import assent.v1.BranchServiceOuterClass.OpenReply;
import assent.v1.BranchServiceOuterClass.OpenRequest;
import assent.v1.BranchServiceOuterClass.StatementError;
import assent.v1.BranchServiceOuterClass.StatementResult;
import assent.v1.Common;
import assent.v1.Common.Ticket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/** A branch whose database session its agent holds. Calls wait for each other. */
final class AgentBranch {
  private static final int STATEMENTS_PER_CALL_MAX = 100;
  private static final int BYTES_PER_CALL_MAX = 8 << 20;

  private final Shared shared;
  private final UnitState state;
  private final String resource;
  private final OpenRequest open;
  private final ReentrantLock lock = new ReentrantLock();
  private Server agent; // Null until the branch is open.
  private String gid;
  private long nextSeq = 1;
  private boolean prepared;
  private volatile Ticket ticket;

  AgentBranch(Shared shared, UnitState state, String resource, OpenRequest open) {
    this.shared = shared;
    this.state = state;
    this.resource = resource;
    this.open = open;
  }

  /** Null unless the agent has voted early. */
  Ticket ticket() {
    return ticket;
  }

  /** With {@code prepare}, this is the branch's last work. */
  List<Rows> run(List<Sql> statements, boolean keepOnError, boolean prepare) {
    return exclusively(() -> {
      List<BranchServiceOuterClass.Statement> wire = encode(statements, keepOnError);
      List<Rows> results = new ArrayList<>();
      while (agent == null || results.size() < wire.size()) {
        int end = endOfCall(wire, results.size());
        for (Rows rows : send(wire.subList(results.size(), end), prepare && end == wire.size())) {
          results.add(expected(statements.get(results.size()), rows));
        }
      }
      return results;
    });
  }

  void publish(PublishedMessage message) {
    Sql call = PublishCall.of(message, exclusively(this::isPostgresql));
    try {
      run(List.of(call), false, false);
    } catch (AbortedException e) {
      String remedy = PublishCall.remedy(resource, e.abort().databaseCode());
      throw remedy.isEmpty() ? e
          : new AbortedException(e.getMessage() + remedy, e.gtrid(), e.abort(), e.retryable(), e);
    }
  }

  /** A stream is never retried. */
  Rows stream(Sql statement, Consumer<Row> consumer) {
    return exclusively(() -> {
      List<BranchServiceOuterClass.Statement> wire = encode(List.of(statement), false);
      if (agent == null) {
        send(List.of(), false);
      }
      StreamReader reader = new StreamReader(consumer);
      agent.stream(Verb.EXECUTE_STREAM, request(wire, false), Agents.withSlack(state.deadline),
          reader);
      if (reader.result == null) {
        throw new AssentException(resource + ": the stream has no end", state.gtrid, false, null);
      }
      return expected(statement, reader.result);
    });
  }

  private <T> T exclusively(Operation<T, CallFailure> operation) {
    if (lock.isHeldByCurrentThread()) {
      throw new InvalidRequestException(
          resource + " is streaming a result: run the statement after the stream has ended");
    }
    lock.lock();
    try {
      state.checkOpen(); // The call that this one has waited for may have failed.
      if (prepared) {
        throw new InvalidRequestException(resource + " accepts no statement after executeLast");
      }
      return operation.run();
    } catch (CallFailure failure) {
      AssentException error = Failures.atAgent(failure, state.gtrid, resource);
      state.fail(error);
      throw error;
    } finally {
      lock.unlock();
    }
  }

  private List<BranchServiceOuterClass.Statement> encode(List<Sql> statements, boolean keepOnError)
      throws CallFailure {
    boolean postgresql =
        statements.stream().anyMatch(one -> !one.parameters().isEmpty()) && isPostgresql();
    return statements.stream().map(one -> Parameters.encode(one, postgresql, keepOnError)).toList();
  }

  /** It may have to open the branch. */
  private boolean isPostgresql() throws CallFailure {
    if (shared.kinds.known(resource) == null) {
      if (agent == null) {
        send(List.of(), false);
      }
      shared.kinds.learn(state.gtrid, resource);
    }
    return "postgresql".equals(shared.kinds.known(resource));
  }

  private static int endOfCall(List<BranchServiceOuterClass.Statement> statements, int from) {
    int end = from;
    for (long bytes = 0; end < statements.size() && end - from < STATEMENTS_PER_CALL_MAX; end++) {
      bytes += statements.get(end).getSerializedSize();
      if (bytes > BYTES_PER_CALL_MAX && end > from) {
        break;
      }
    }
    return end;
  }

  private List<Rows> send(List<BranchServiceOuterClass.Statement> statements, boolean prepare)
      throws CallFailure {
    Agents agents = shared.agents;
    if (agent != null) {
      ExecuteReply reply =
          agents.call(agent, Verb.EXECUTE, request(statements, prepare), state.deadline);
      return read(reply.getResultsList(), statements.size(), reply.getVerdict(), prepare);
    }
    OpenRequest.Builder request = open.toBuilder().addAllStatements(statements).setPrepare(prepare);
    if (!open.getGid().isEmpty()) {
      request.setRemainingMs(Math.max(Deadlines.millis(Deadlines.left(state.deadline)), 1));
    }
    Agents.Served<OpenReply> opened =
        agents.first(state.gtrid, resource, Verb.OPEN, request.build(), state.deadline);
    agent = opened.agent();
    gid = opened.reply().getGid();
    nextSeq = statements.isEmpty() ? 1 : 2;
    return read(opened.reply().getResultsList(), statements.size(), opened.reply().getVerdict(),
        prepare);
  }

  private ExecuteRequest request(List<BranchServiceOuterClass.Statement> statements,
      boolean prepare) {
    return ExecuteRequest.newBuilder().setGid(gid).setSeq(nextSeq++).addAllStatements(statements)
        .setPrepare(prepare).build();
  }

  private List<Rows> read(List<StatementResult> results, int count, BranchVerdict verdict,
      boolean prepare) {
    prepared = prepare;
    for (StatementResult result : results) {
      if (result.hasError()) {
        throw failed(result.getError());
      }
    }
    if (verdict.hasRefusal()) {
      BranchRefusal refusal = verdict.getRefusal();
      throw new AbortedException(state.gtrid,
          abort(refusal.getCause(), refusal.getDatabaseCode(), refusal.getMessage()), null);
    }
    if (results.size() != count) {
      throw new AssentException(resource + ": the agent returned " + results.size()
          + " results for " + count + " statements", state.gtrid, false, null);
    }
    ticket = verdict.hasTicket() ? verdict.getTicket() : null;
    return results.stream().map(RowReader::read).toList();
  }

  private Rows expected(Sql statement, Rows rows) {
    if (statement.expected() >= 0 && rows.count() != statement.expected()) {
      throw new AbortedException(state.gtrid, new Abort(AbortCause.CLIENT_ROLLBACK, resource,
          BranchCause.UNSPECIFIED, "", "the statement changed or returned " + rows.count()
          + " rows, not " + statement.expected()), null);
    }
    return rows;
  }

  private AssentException failed(StatementError error) {
    Abort abort = abort(error.getCause(), error.getDatabaseCode(), error.getMessage());
    return error.getBranchDoomed() ? new AbortedException(state.gtrid, abort, null)
        : new StatementException(state.gtrid, abort);
  }

  private Abort abort(Common.BranchCause cause, String code, String message) {
    return new Abort(AbortCause.BRANCH_VOTED_NO, resource, Replies.branchCause(cause), code,
        message);
  }

  private final class StreamReader implements Consumer<ExecutePart> {
    private final Consumer<Row> consumer;
    private RowReader rows = new RowReader(List.of());
    private long count;
    private Rows result;

    StreamReader(Consumer<Row> consumer) {
      this.consumer = consumer;
    }

    @Override
    public void accept(ExecutePart part) {
      if (part.hasError()) {
        throw failed(part.getError());
      }
      rows = part.getColumnsCount() > 0 ? new RowReader(part.getColumnsList()) : rows;
      part.getRowsList().forEach(row -> consumer.accept(rows.row(row)));
      count += part.getRowsCount();
      if (part.getEnd()) {
        result = new Rows(rows.names(), List.of(), Math.max(count, part.getRowsAffected()),
            RowReader.readSets(part.getMoreResultsList()));
      }
    }
  }
}
