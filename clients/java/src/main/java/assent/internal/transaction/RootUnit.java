package assent.internal.transaction;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import assent.Abort;
import assent.AbortCause;
import assent.AbortedException;
import assent.CommitProtocol;
import assent.InvalidRequestException;
import assent.Outcome;
import assent.Result;
import assent.internal.branch.ConnectionSource;
import assent.internal.branch.OwnBranch;
import assent.internal.transport.Background;
import assent.internal.transport.CallFailure;
import assent.internal.transport.Deadlines;
import assent.internal.values.Settings;
import assent.v1.Common.Finisher;
import assent.v1.Common.Ticket;
import assent.v1.TransactionServiceOuterClass.BeginReply;
import assent.v1.TransactionServiceOuterClass.CommitReply;
import assent.v1.TransactionServiceOuterClass.TransactionIsolation;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** A transaction that this process began. Its Begin call waits for the first use, if it can. */
public class RootUnit extends Unit {
  /** How long a rollback without prepared branches is retried. The deadline also ends it. */
  private static final Duration LEAVING = Duration.ofSeconds(1);

  final Settings options;
  private final List<ConnectionSource> sources;
  private volatile Ending calls; // Set by Begin.
  private volatile boolean jta;
  private volatile boolean promotable = true;
  private UsageHistory.Start start; // Its first statement, if that has caused a plain Begin.
  private OwnBranch promoter; // Its first statement promotes the unit.
  private OnePhaseCommit onePhase;
  private List<Ticket> tickets;

  /** The connections of {@code sources} are borrowed before the work starts. */
  public RootUnit(Cluster cluster, Settings options, List<ConnectionSource> sources) {
    super(cluster.shared, cluster.openUnits, cluster.scopeListeners);
    this.options = options;
    this.sources = sources;
    state.givenTrace = options.traceparent();
    if (!options.timeout().isZero()) {
      state.deadline = Deadlines.after(options.timeout());
    }
  }

  /** Begins a transaction that JTA may end. */
  public void beginForJta() {
    jta = true;
    begin();
  }

  /** If false, it begins without XA on MariaDB and MySQL. It has no effect once it has begun. */
  public void setPromotable(boolean value) {
    promotable = value;
  }

  @Override
  public boolean isDemarcatedByJta() {
    return jta;
  }

  @Override
  Finisher finisherOf(OwnBranch branch) {
    return Finisher.FINISHER_APP;
  }

  TransactionIsolation isolation() {
    return options.serializable() ? TransactionIsolation.TRANSACTION_ISOLATION_SERIALIZABLE
        : TransactionIsolation.TRANSACTION_ISOLATION_UNSPECIFIED;
  }

  @Override
  public boolean isLocalFirst() {
    return shared.localFirst && options.key().isEmpty() && options.resources().isEmpty()
        && !options.serializable() && options.protocol() != CommitProtocol.THREE_PHASE;
  }

  /** Whether it has neither a gtrid nor a connection in use. */
  final boolean isUnused() {
    return state.gtrid.isEmpty() && own.used().isEmpty();
  }

  /** A member that the database keeps read-only needs no branch. */
  final void checkPromotable() {
    for (OwnBranch branch : own.used()) {
      if (branch.isPlain() && !branch.isKeptReadOnly()) {
        throw new InvalidRequestException("the transaction has begun on " + branch.resource()
            + " without XA, so it can't extend to another database or service: declare it as "
            + "distributed, with @Transactional(label = \"distributed\") on its outermost method, "
            + "a DistributedTransactionTemplate, or AssentClient.run");
      }
    }
  }

  @Override
  void open() {
    sources.forEach(source -> own.connection(source, null));
    if (!options.key().isEmpty() || !options.resources().isEmpty()) {
      ensureBegun();
    }
  }

  @Override
  void beginAtFirstUse(OwnBranch branch, String sql) {
    if (isLocalFirst() && isUnused()) {
      branch.beginUnpromoted(promotable);
      return;
    }
    if (isLocalFirst()) {
      promoter = branch;
      ensureBegun();
    } else if (state.gtrid.isEmpty()) {
      start = UsageHistory.Start.of(branch.lease().source(), sql);
      ensureBegun();
    }
    beginBranch(branch);
  }

  @Override
  void ensureBegun() {
    if (calls != null) {
      return;
    }
    own.lock.lock();
    try {
      if (calls == null) {
        checkPromotable();
        sendBegin();
      }
    } finally {
      own.lock.unlock();
    }
  }

  private void sendBegin() {
    List<OwnBranch> taken = own.all().stream().filter(this::isRegisteredByBegin).toList();
    // A one-phase gtrid loses presumed abort, so it is requested only where it can be used.
    boolean mayUseOnePhase = options.onePhase() && !isLocalFirst() && !options.serializable()
        && options.key().isEmpty() && options.resources().isEmpty() && !state.exported
        && !state.locking && taken.size() == 1 && taken.get(0).mayCommitInOnePhase()
        && (start == null || !shared.usage.usedSeveral(start));
    Beginning beginning = new Beginning(shared, options, isolation(), isLocalFirst(),
        state.deadline, taken, mayUseOnePhase);
    BeginReply reply = beginning.obtain();
    state.token = reply.getToken();
    state.checksAccounts = reply.getChecksAccounts();
    state.traceparent = beginning.traceparent();
    state.deadline = state.deadline.minimum(Deadline.after(reply.getRemainingMs(), MILLISECONDS));
    state.gtrid = reply.getGtrid(); // After the deadline, which a closing client then relies on.
    calls = new Ending(shared, beginning, reply, options.waitApplied(), outgoingCalls().account);
    beginning.check(reply);
    int planned = options.resources().size();
    reply.getBranchesList().subList(0, planned).forEach(agentWork::noteRegistered);
    for (int i = 0; i < taken.size(); i++) {
      taken.get(i).register(reply.getBranches(planned + i));
    }
    // Promotes the local transaction, and meanwhile begins the branch that needs it.
    shared.background.together(
        taken.stream().filter(branch -> branch.isLocal() || branch == promoter).toList(),
        Unit::beginRegistered);
  }

  /** The leader would mistake a caller's unused branch for a session that its service can't see. */
  private boolean isRegisteredByBegin(OwnBranch branch) {
    return branch.isLocal() ? !branch.isKeptReadOnly()
        : branch.isWaiting() && !(isLocalFirst()
            && (branch.lease().asksForReadOnly() || state.exported && branch != promoter));
  }

  @Override
  void prepare() {
    if (calls == null) {
      return;
    }
    if (!options.key().isEmpty() && own.used().isEmpty() && agentWork.isEmpty()
        && !own.all().isEmpty()) {
      beginBranch(own.all().get(0)); // The key is logged only if a branch is prepared.
    }
    if (start != null) {
      shared.usage.learn(start, own.used().size() > 1);
    }
    List<OwnBranch> used = own.used();
    if (calls.allowsOnePhase() && used.size() == 1 && agentWork.isEmpty() && !state.exported
        && !state.locking && used.get(0).checkForOnePhase()) {
      OnePhaseCommit attempt = new OnePhaseCommit(shared, calls, used.get(0), own.tickets());
      if (attempt.ask()) {
        onePhase = attempt;
        return;
      }
    }
    if (!own.usedBranches().isEmpty()) {
      calls.seal();
    }
    super.prepare();
    tickets = new ArrayList<>(own.tickets());
    tickets.addAll(agentWork.tickets());
  }

  @Override
  void complete() {
    if (calls == null) {
      commitLocalTransactions();
      result = new Result(state.gtrid, Outcome.COMMITTED, true, List.of(), Replies.NO_ABORT, false);
      return;
    }
    if (onePhase != null) {
      result = onePhase.commit();
    } else {
      Result decided = sendCommit(Set.of());
      own.apply(decided);
      result = decided.committed() ? confirm(decided) : decided;
    }
    Verdict.requireCommitted(result, onePhase == null ? null : onePhase.failure(),
        () -> Confirmation.heuristic(shared, result));
  }

  private Result confirm(Result decided) {
    return new Confirmation(shared, own, decided)
        .await(state.locking, options.waitApplied(), this::sendCommit);
  }

  /** Without a Begin it has at most one. */
  void commitLocalTransactions() {
    for (OwnBranch branch : own.used()) {
      AbortedException failure = branch.commitUnpromoted();
      if (failure != null) {
        failCommit(failure);
      }
    }
  }

  final void failCommit(AbortedException failure) {
    result = Replies.aborted(state.gtrid, failure.abort());
    throw failure;
  }

  private Result sendCommit(Set<String> committed) {
    try {
      CommitReply reply = calls.commit(tickets, committed, commitTimeout(), answer -> false);
      own.all().forEach(branch -> Replies.passEvidence(reply.getPendingList(), branch));
      return Replies.of(state.gtrid, reply);
    } catch (CallFailure failure) {
      throw Failures.unknown(state.gtrid, failure.getMessage());
    }
  }

  Duration commitTimeout() {
    return shared.timeouts.commit();
  }

  @Override
  void abort() {
    Result reply = Replies.aborted(state.gtrid, new Abort(AbortCause.CLIENT_ROLLBACK, ""));
    if (calls != null) {
      boolean prepared = own.all().stream().anyMatch(OwnBranch::isPrepared);
      try {
        reply = calls.rollBack(prepared ? shared.timeouts.rollback() : LEAVING);
        own.apply(reply);
      } catch (CallFailure failure) { // No Commit was sent, so it ends at its deadline.
        if (options.key().isEmpty()) {
          leaveToDeadline(failure);
        } else {
          shared.background.later(Duration.ZERO, this::releaseKey);
        }
      }
    }
    // Without a Commit, an expired outcome can only have been an abort.
    noteRollback(
        reply.outcome() == Outcome.EXPIRED ? Replies.aborted(state.gtrid, reply.abort()) : reply);
  }

  /** Repeats the Rollback, because the next attempt can't begin while this one has the key. */
  private void releaseKey() {
    try {
      calls.rollBack(Deadlines.left(state.deadline));
    } catch (CallFailure failure) {
      leaveToDeadline(failure);
    }
  }

  private void leaveToDeadline(CallFailure failure) {
    Background.LOG.log(System.Logger.Level.INFO,
        this + " is left to its deadline: " + failure.getMessage());
  }
}
