package assent.internal.transaction;

import assent.BranchOptions;
import assent.LockRequest;
import assent.Row;
import assent.Rows;
import assent.Sql;
import assent.Transaction;
import assent.internal.transport.Deadlines;
import assent.v1.Common.LockOwner;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The public view of a unit. */
record TransactionHandle(Unit unit) implements Transaction {
  @Override
  public String gtrid() {
    if (unit.gtrid.isEmpty() && !unit.hasEnded()) {
      begun(() -> null);
    }
    return unit.gtrid;
  }

  @Override
  public String context() {
    unit.exported = true;
    unit.remoteWork.incrementAndGet();
    return begun(() -> new TransactionContext(unit.gtrid,
        Deadlines.left(unit.deadline).toMillis(), unit.token).text());
  }

  @Override
  public String traceparent() {
    gtrid(); // The reply to Begin has it.
    return unit.traceparent;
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
  public void open(String resource, BranchOptions options) {
    begun(() -> unit.agentWork.open(resource, options));
  }

  @Override
  public long lock(LockRequest request) {
    unit.locking = true;
    return begun(() -> LeasedLock.request(unit.shared, request,
        LockOwner.newBuilder().setGtrid(unit.gtrid).build(), unit.token).getToken());
  }

  @Override
  public void setRollbackOnly() {
    unit.setRollbackOnly();
  }

  private AgentBranch branch(String resource) {
    unit.remoteWork.incrementAndGet();
    return unit.agentWork.branch(resource);
  }

  private <T> T begun(Supplier<T> operation) {
    return unit.work(() -> {
      unit.ensureBegun();
      return operation.get();
    });
  }

  @Override
  public String toString() {
    return unit.toString();
  }
}
