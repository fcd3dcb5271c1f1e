package assent.internal.transaction;

import assent.AbortedException;
import assent.AssentException;
import assent.InvalidRequestException;
import assent.Result;
import assent.internal.branch.Modes;
import assent.internal.transport.Background;
import assent.internal.transport.CallFailure;
import assent.v1.TransactionServiceOuterClass;
import assent.v1.TransactionServiceOuterClass.FinishJoinRequest;
import assent.v1.TransactionServiceOuterClass.StartJoinRequest;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A join that runs under a savepoint in the sessions of a {@link Parking}. */
public class ResumedJoin extends JoinUnit {
  final Parking parking;
  private final String process;
  private final CallSessions sessions;
  private volatile boolean hasHooks;
  /** Its own thread ends it, as opposed to its timeout. */
  private volatile boolean endedByOwner;
  /** Only the application's error ends it. */
  private volatile boolean mayBeUndone;
  private volatile boolean undone;
  /** Its receipt does not depend on the reply to FinishJoin. */
  private boolean repliesEarly;

  /** The call has entered the parking. A process is a separate server. */
  ResumedJoin(Cluster cluster, Invitation invitation, Parking parking, String process) {
    super(cluster, invitation);
    this.parking = parking;
    this.process = process;
    sessions = new CallSessions(parking, state, outgoingCalls());
  }

  /** For a framework that demarcates transactions inside the call, with {@link #beginInner}. */
  public void emulateAutoCommit() {
    sessions.emulateAutoCommit();
  }

  public Demarcated beginInner(Modes modes) {
    return new InnerTransaction(sessions, state, outgoingCalls(), modes);
  }

  /** The call has left work for the commit. */
  public void noteHook() {
    hasHooks = true;
  }

  /**
   * Throws the transient error that the call has encountered, even if its handler has caught that.
   */
  public void throwIfDatabaseFailed() {
    AbortedException failure = sessions.transientFailure();
    if (failure != null) {
      throw failure;
    }
  }

  /** Whether it has read only committed data so far, and from no snapshot of an earlier call. */
  public boolean hasReadAsOrdinaryRequest() {
    return !sessions.hasEffects() && !sessions.hasResumed() && !state.exported
        && parking.agentWork.isEmpty();
  }

  /** Whether its work is gone, even if the transaction commits. */
  public boolean isUndone() {
    return undone;
  }

  @Override
  public Connections connections() {
    return sessions;
  }

  @Override
  AgentWork agentBranches() {
    sessions.takeTurn();
    return parking.agentWork;
  }

  @Override
  StartJoinRequest.Builder startRequest() {
    return super.startRequest().setParking(TransactionServiceOuterClass.Parking.newBuilder()
        .setId(parking.joinId()).setServer(process).setProcess(process));
  }

  @Override
  void open() {
    state.work(() -> {
      if (!state.checksAccounts) {
        throw new InvalidRequestException("the leader of " + this + " is too old to resume a "
            + "service's sessions: upgrade the coordinators, or turn safeguards off");
      }
      parking.admit(state);
      return null;
    });
  }

  @Override
  void prepare() {
    endedByOwner = true;
    sessions.end(true);
    repliesEarly = sessions.hasEffects() && !invitation.callId().isEmpty() && !shared.testMode
        && parking.agentWork.isEmpty();
    if (!repliesEarly) {
      sessions.endTurn();
    }
  }

  @Override
  FinishJoinRequest.Builder successRequest() {
    boolean effects = sessions.hasEffects() || hasHooks || !callbacks().isEmpty() || state.locking
        || outgoingCalls().mayHaveEffects();
    return super.successRequest().setNoEffects(!effects)
        .addAllParked(parking.agentWork.resources());
  }

  @Override
  void complete() {
    if (repliesEarly) {
      parking.afterReply(sessions::endTurn, super::complete);
      issueReceipt(joinId(), false, true);
      return;
    }
    try {
      super.complete();
    } catch (RuntimeException | Error e) { // A retry may already have the stored result.
      parking.drop(sessions);
      throw e;
    }
  }

  /** After an early reply, only the parking knows whether the transaction may still abort. */
  @Override
  void sendRollback() {
    if (!repliesEarly) {
      super.sendRollback();
    }
  }

  @Override
  public void rollBack(Throwable error) {
    endedByOwner = true;
    mayBeUndone = !state.cannotCommit() && !invitation.callId().isEmpty();
    super.rollBack(error);
  }

  @Override
  void abort() {
    if (mayBeUndone && undoSessions()) {
      reportUndone();
      return;
    }
    parking.drop(endedByOwner || wasEndedByThisThread() ? sessions : null);
    sessions.stop();
    super.abort();
  }

  private boolean undoSessions() {
    AbortedException cause = abortCause();
    if (cause != null && cause.retryable() || state.hasRunningOperation()
        || outgoingCalls().mayHaveEffects()) {
      return false;
    }
    try {
      sessions.end(false);
      sessions.endTurn();
      return true;
    } catch (AssentException e) {
      Background.LOG.log(System.Logger.Level.INFO, this + ": a call can't be undone alone: " + e);
      return false;
    }
  }

  /** If no coordinator confirms it, the join stays unfinished, which prevents the commit. */
  private void reportUndone() {
    undone = true;
    try {
      sendFinish(finishRequest().setFailure(describeFailure().toBuilder().setUndone(true))
          .setAccount(outgoingCalls().account.encode(true))
          .addAllParked(parking.agentWork.resources()), shared.timeouts.rollback());
    } catch (CallFailure failure) {
      Background.LOG.log(System.Logger.Level.WARNING,
          this + ": the rollback of a call was not confirmed: " + failure.getMessage());
      parking.drop(sessions);
      return;
    }
    if (result == null) {
      issueReceipt(joinId(), true, false);
    }
  }

  @Override
  AbortedException abortCause() {
    return Stream.of(sessions.transientFailure(), super.abortCause(), sessions.openFailure())
        .filter(Objects::nonNull).findFirst().orElse(null);
  }

  @Override
  public CompletableFuture<Result> holdEnded() {
    return parking.holdEnded();
  }

  @Override
  public Object hookQueue() {
    return state.gtrid;
  }

  @Override
  boolean hasBranches() {
    return parking.hasBranches();
  }
}
