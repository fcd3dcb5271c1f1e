package assent.internal.transaction;

import assent.BranchOptions;
import assent.InvalidRequestException;
import assent.LockRequest;
import assent.OutboxMessage;
import assent.PublishedMessage;
import assent.Row;
import assent.Rows;
import assent.ServiceCall;
import assent.Sql;
import assent.Transaction;
import assent.internal.values.Checks;
import assent.v1.Common.LockOwner;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The public view of a unit. {@code ensureBegun} obtains the gtrid at the first use. */
record TransactionHandle(Shared shared, UnitState state, Supplier<AgentWork> agentWork,
    OutgoingCalls calls, Runnable ensureBegun) implements Transaction {
  @Override
  public String gtrid() {
    if (state.gtrid.isEmpty() && !state.hasEnded()) {
      begun(() -> null);
    }
    return state.gtrid;
  }

  @Override
  public String context() {
    state.looseContexts.incrementAndGet();
    state.remoteWork.incrementAndGet();
    return calls.context();
  }

  @Override
  public ServiceCall call(String method, String url, String key, byte[] body) {
    return new ManualCall(calls, method, url, key, body);
  }

  @Override
  public String traceparent() {
    gtrid(); // The reply to Begin has it.
    return state.traceparent;
  }

  @Override
  public Rows execute(String resource, Sql statement) {
    return begun(() -> branch(resource).run(List.of(statement), false, false)).get(0);
  }

  @Override
  public Rows tryExecute(String resource, String sql, Object... parameters) {
    return begun(() -> branch(resource).run(List.of(Sql.of(sql, parameters)), true, false)).get(0);
  }

  @Override
  public List<Rows> executeBatch(String resource, List<Sql> statements) {
    return begun(() -> branch(resource).run(statements, false, false));
  }

  @Override
  public List<Rows> executeLast(String resource, List<Sql> statements) {
    return begun(() -> branch(resource).run(statements, false, true));
  }

  @Override
  public Rows stream(String resource, Sql statement, Consumer<Row> consumer) {
    return begun(() -> branch(resource).stream(statement, consumer));
  }

  @Override
  public UUID publish(String resource, OutboxMessage message) {
    return state.work(() -> {
      if (shared.resources.contains(Checks.present("resource", resource))
          && !agentWork.get().uses(resource)) {
        throw new InvalidRequestException(resource + " has a DataSource, whose connection is not "
            + "in the agent's branch: publish with AssentDataSource or the starter's AssentOutbox, "
            + "or select the agent first, with Transaction.open");
      }
      PublishedMessage encoded = shared.messageEncoder.encode(resource, message, state.givenTrace);
      ensureBegun.run();
      if (shared.testMode) {
        state.remoteWork.incrementAndGet();
        state.messages().add(encoded);
      } else {
        branch(resource).publish(encoded);
      }
      return encoded.id();
    });
  }

  @Override
  public void open(String resource, BranchOptions options) {
    begun(() -> agentWork.get().open(resource, options));
  }

  @Override
  public long lock(LockRequest request) {
    state.locking = true;
    return begun(() -> LeasedLock.request(shared, request,
        LockOwner.newBuilder().setGtrid(state.gtrid).build(), state.token).getToken());
  }

  @Override
  public void setRollbackOnly() {
    state.setRollbackOnly();
  }

  private AgentBranch branch(String resource) {
    state.remoteWork.incrementAndGet();
    return agentWork.get().branch(resource);
  }

  private <T> T begun(Supplier<T> operation) {
    return state.work(() -> {
      ensureBegun.run();
      return operation.get();
    });
  }

  @Override
  public String toString() {
    return state.toString();
  }
}
