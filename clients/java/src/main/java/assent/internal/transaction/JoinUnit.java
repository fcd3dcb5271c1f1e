package assent.internal.transaction;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import assent.Abort;
import assent.AbortedException;
import assent.AssentException;
import assent.BranchCause;
import assent.JoinOptions;
import assent.Result;
import assent.internal.branch.OwnBranch;
import assent.internal.transport.Background;
import assent.internal.transport.Backoff;
import assent.internal.transport.CallFailure;
import assent.internal.transport.Coordinators;
import assent.internal.transport.Deadlines;
import assent.internal.transport.Routes;
import assent.internal.transport.Verb;
import assent.internal.values.Checks;
import assent.internal.values.Receipt;
import assent.v1.Common;
import assent.v1.Common.Finisher;
import assent.v1.Common.Reason;
import assent.v1.TransactionServiceOuterClass.FinishJoinReply;
import assent.v1.TransactionServiceOuterClass.FinishJoinRequest;
import assent.v1.TransactionServiceOuterClass.JoinFailure;
import assent.v1.TransactionServiceOuterClass.RollbackReply;
import assent.v1.TransactionServiceOuterClass.RollbackRequest;
import assent.v1.TransactionServiceOuterClass.StartJoinReply;
import assent.v1.TransactionServiceOuterClass.StartJoinRequest;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/** Work in a transaction that another process began (docs/internals/protocols.md 5.5). */
public class JoinUnit extends Unit {
  private static final int RESULT_BYTES_MAX = 1 << 20;
  private static final Duration PAUSE_MAX = Duration.ofMillis(500);

  private static final int RESOURCES_MAX = 64;
  private static final Pattern LOCKING_READ =
      Pattern.compile("(?i)\\b(FOR\\s+(UPDATE|SHARE)|IN\\s+SHARE\\s+MODE)\\b");

  final Invitation invitation;
  private final HeldJoins heldJoins;
  private final JoinOptions options;
  private final String joinId = UUID.randomUUID().toString();
  private ByteString stored = ByteString.EMPTY;
  private volatile HeldJoin held; // Null unless it holds sessions after its end.
  private volatile Receipt receipt;

  JoinUnit(Cluster cluster, Invitation invitation) {
    super(cluster.shared, cluster.openUnits, cluster.scopeListeners);
    TransactionContext received = TransactionContext.parse(invitation.context());
    this.heldJoins = cluster.heldJoins;
    this.invitation = invitation;
    this.options = invitation.options();
    state.gtrid = received.gtrid();
    state.token = received.token();
  }

  /** Starts the join. Returns the result of an earlier join with its key, if one has finished. */
  Optional<String> register() {
    StartJoinReply reply = start();
    if (!reply.getAlreadyFinished()) {
      state.deadline = Deadline.after(reply.getRemainingMs(), MILLISECONDS);
      state.checksAccounts = reply.getResumable();
      return Optional.empty();
    }
    if (reply.getResultDropped()) {
      throw new AssentException("the work with this key has already been done in " + this
          + ", and its result was too large to store", state.gtrid, false, null);
    }
    issueReceipt(reply.getFirstJoinId(), false, reply.getEffects());
    return Optional.of(reply.getResult().toStringUtf8());
  }

  final void issueReceipt(String id, boolean undone, boolean effects) {
    if (!invitation.callId().isEmpty() && !id.isEmpty()) {
      receipt = new Receipt(invitation.callId(), id, undone, effects);
    }
  }

  /** After its end. Empty if the call is not collected, or the transaction has aborted. */
  Optional<String> receipt() {
    return Optional.ofNullable(receipt).map(Receipt::text);
  }

  public boolean isRequest() {
    return invitation.isRequest();
  }

  StartJoinRequest.Builder startRequest() {
    List<String> resources = List.copyOf(shared.resources);
    return StartJoinRequest.newBuilder().setGtrid(state.gtrid).setToken(state.token)
        .setJoinId(joinId).setKey(options.key()).setFingerprint(options.fingerprint())
        .setLabel(options.label()).setService(shared.service).setCallId(invitation.callId())
        .addAllResources(resources.size() > RESOURCES_MAX ? List.of() : resources);
  }

  StartJoinReply start() {
    StartJoinRequest request = startRequest().build();
    Deadline giveUp = Deadlines.after(shared.timeouts.work());
    Backoff backoff = new Backoff(PAUSE_MAX);
    while (true) {
      try {
        return call(Verb.START_JOIN).send(request, shared.timeouts.begin());
      } catch (CallFailure failure) {
        if (failure.detail().getReason() == Reason.REASON_NOT_ACTIVE) {
          throw tooLate(failure.getMessage());
        }
        if (failure.code() != Status.Code.ALREADY_EXISTS
            || !backoff.pause(failure.retryDelay(), giveUp, true)) {
          throw Failures.notStarted(failure, state.gtrid);
        }
      }
    }
  }

  /**
   * Not an abort unless the coordinator reports one: an earlier join with the key may have
   * succeeded.
   */
  private AssentException tooLate(String message) {
    try {
      Result known = Replies.of(state.gtrid, shared.coordinators.get(Verb.GET, state.gtrid,
          shared.timeouts.rollback(), reply -> true));
      if (known.aborted()) {
        return Failures.aborted(known, null);
      }
    } catch (CallFailure failure) {
      Background.LOG.log(System.Logger.Level.DEBUG, "the outcome is not known", failure);
    }
    return new AssentException("the join did not run: " + message, state.gtrid, false, null);
  }

  private <Q extends Message, R extends Message> Coordinators.Call<Q, R> call(Verb<Q, R> verb) {
    return shared.coordinators.call(verb, Routes.groupOf(state.gtrid));
  }

  void setResult(String value) {
    if (!options.key().isEmpty()) {
      stored = ByteString.copyFromUtf8(Checks.unicode("the result of a join with a key", value));
    }
  }

  @Override
  void open() {}

  @Override
  void ensureBegun() {}

  @Override
  void beginAtFirstUse(OwnBranch branch, String sql) {
    shared.repeatedJoins.note(state.gtrid, branch.resource());
    beginBranch(branch);
  }

  @Override
  void observe(OwnBranch branch, List<String> texts) {
    if (!shared.safeguards.areOn() && branch.lease().usesXa()
        && texts.stream().anyMatch(text -> LOCKING_READ.matcher(text).find())) {
      shared.safeguards.apply("A called service has locked rows by a query on MariaDB or MySQL, "
          + "and may lose those locks before its caller commits");
    }
  }

  @Override
  String joinId() {
    return joinId;
  }

  @Override
  Finisher finisherOf(OwnBranch branch) {
    return heldJoins.isEnabled() && own.lent().contains(branch) ? Finisher.FINISHER_APP
        : Finisher.FINISHER_AGENT;
  }

  @Override
  void complete() {
    FinishJoinRequest.Builder request = successRequest();
    List<OwnBranch> kept = new ArrayList<>();
    try {
      for (OwnBranch branch : own.lent()) {
        if (branch.isPrepared() && heldJoins.reserve(branch)) {
          kept.add(branch);
          Optional.ofNullable(branch.ticket()).ifPresent(request::addTickets);
        } else if (branch.isPrepared()) {
          request.addReleased(branch.gid());
        }
      }
      own.handOver(kept);
      own.release();
      finishJoin(request);
    } catch (RuntimeException | Error e) {
      own.handOver(List.of());
      heldJoins.unreserve(kept.size());
      if (result != null && result.aborted()) {
        own.apply(result);
      }
      throw e;
    }
    held = kept.isEmpty() ? null : heldJoins.hold(state, joinId, kept);
  }

  /** Throws unless the join has succeeded. */
  private void finishJoin(FinishJoinRequest.Builder request) {
    boolean dropped = stored.size() > RESULT_BYTES_MAX;
    boolean effects = true;
    try {
      request.setResult(dropped ? ByteString.EMPTY : stored).setResultDropped(dropped);
      FinishJoinReply reply = sendFinish(request, shared.timeouts.commit());
      effects = reply.getEffects() || !request.getNoEffects();
    } catch (CallFailure failure) {
      sendRollback();
      if (result == null) {
        throw Failures.unknown(state.gtrid, failure.getMessage());
      }
      if (failure.denied() && result.aborted()) {
        throw Failures.deniedWork(failure, state.gtrid, "");
      }
    }
    if (result != null && !result.committed()) {
      throw result.aborted() ? Failures.aborted(result, null)
          : Failures.unknown(state.gtrid, "it has expired");
    }
    issueReceipt(joinId, false, effects);
  }

  /** If no coordinator confirms it, the join stays unfinished, which also prevents the commit. */
  @Override
  void abort() {
    try {
      sendFinish(finishRequest().setFailure(describeFailure()), shared.timeouts.rollback());
    } catch (CallFailure failure) {
      Background.LOG.log(System.Logger.Level.WARNING,
          this + ": the rollback was not confirmed: " + failure.getMessage());
      return;
    }
    if (result == null) {
      sendRollback();
    }
    if (result != null && result.aborted()) {
      own.apply(result);
    }
  }

  final JoinFailure describeFailure() {
    JoinFailure.Builder failure = JoinFailure.newBuilder()
        .setMessage(Checks.shown(Objects.toString(failure(), "marked for rollback"), 1024));
    AbortedException cause = abortCause();
    if (cause != null && cause.retryable()) { // The caller should retry.
      Abort abort = cause.abort();
      BranchCause inBranch = abort.branchCause() == BranchCause.UNSPECIFIED
          ? BranchCause.UNAVAILABLE : abort.branchCause();
      failure.setBranchCause(Common.BranchCause.valueOf("BRANCH_CAUSE_" + inBranch))
          .setDatabaseCode(abort.databaseCode()).setResource(abort.resource());
    }
    return failure.build();
  }

  FinishJoinRequest.Builder successRequest() {
    Account account = outgoingCalls().account;
    return account.isEmpty() ? finishRequest() : finishRequest().setAccount(account.encode(false));
  }

  final FinishJoinRequest.Builder finishRequest() {
    return FinishJoinRequest.newBuilder().setGtrid(state.gtrid).setToken(state.token)
        .setJoinId(joinId);
  }

  /** Completes when it holds no session: with null if none has received the outcome. */
  public CompletableFuture<Result> holdEnded() {
    return held == null ? CompletableFuture.completedFuture(null) : held.ended;
  }

  /** The hooks of joins with equal values run one after another. */
  public Object hookQueue() {
    return this;
  }

  /** Whether a commit of its transaction would have left a log record for it. */
  boolean hasBranches() {
    return !own.used().isEmpty();
  }

  /** Whether its leader is known to remember a commit without writes, which is not logged. */
  public boolean learnsOfEveryCommit() {
    return shared.coordinators.leaderSupportsHeldJoins(state.gtrid);
  }

  FinishJoinReply sendFinish(FinishJoinRequest.Builder request, Duration retryFor)
      throws CallFailure {
    FinishJoinReply reply = call(Verb.FINISH_JOIN).send(request.build(), retryFor);
    if (Replies.isSettled(reply.getOutcome())) {
      noteRollback(Replies.of(state.gtrid, reply.getOutcome(), reply.getAbort()));
    }
    return reply;
  }

  void sendRollback() {
    try {
      RollbackReply reply = call(Verb.ROLLBACK)
          .until(answer -> Replies.isSettled(answer.getOutcome()))
          .send(RollbackRequest.newBuilder().setGtrid(state.gtrid).setToken(state.token).build(),
              shared.timeouts.rollback());
      noteRollback(Replies.of(state.gtrid, reply.getOutcome(), reply.getAbort()));
    } catch (CallFailure failure) {
      Background.LOG.log(System.Logger.Level.WARNING,
          this + ": the rollback was not confirmed: " + failure.getMessage());
    }
  }
}
