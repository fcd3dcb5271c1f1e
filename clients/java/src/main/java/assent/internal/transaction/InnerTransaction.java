package assent.internal.transaction;

import assent.AbortedException;
import assent.AssentException;
import assent.internal.branch.Modes;
import assent.internal.transport.Background;

/** A called service's own transaction, which is a savepoint in the parked sessions. */
final class InnerTransaction implements Demarcated {
  private final CallSessions sessions;
  private final UnitState call;
  private final OutgoingCalls outgoing;
  private final OutgoingCalls.Mark mark;
  private final long messagesMark;
  private volatile UnitState.Phase phase = UnitState.Phase.ACTIVE;

  InnerTransaction(CallSessions sessions, UnitState call, OutgoingCalls outgoing, Modes modes) {
    this.sessions = sessions;
    this.call = call;
    this.outgoing = outgoing;
    mark = outgoing.mark();
    messagesMark = call.messages().mark();
    sessions.beginInner(modes);
  }

  @Override
  public void finish() {
    AbortedException failure = sessions.openFailure();
    if (failure != null) {
      rollBack(failure);
      throw failure;
    }
    phase = UnitState.Phase.ABORTED;
    sessions.endInner(true);
    phase = UnitState.Phase.COMMITTED;
  }

  @Override
  public void rollBack(Throwable error) {
    phase = UnitState.Phase.ABORTED;
    call.messages().undoSince(messagesMark);
    try {
      sessions.endInner(false);
      outgoing.noteRollback(mark);
    } catch (AssentException e) { // The call has failed, so its end rolls everything back.
      Background.LOG.log(System.Logger.Level.DEBUG, "a savepoint was not rolled back", e);
    }
  }

  @Override
  public boolean hasFailed() {
    return call.firstFailure() != null || sessions.openFailure() != null;
  }

  @Override
  public UnitState.Phase phase() {
    return phase;
  }
}
