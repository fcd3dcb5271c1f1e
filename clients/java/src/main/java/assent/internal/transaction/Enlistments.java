package assent.internal.transaction;

import assent.AbortedException;
import assent.AssentException;
import assent.HeuristicException;
import assent.InvalidRequestException;
import assent.OutcomeUnknownException;
import assent.Result;
import assent.internal.branch.ConnectionSource;
import assent.internal.branch.Lease;
import assent.internal.branch.Modes;
import assent.internal.branch.OwnBranch;
import assent.internal.transport.Background;
import assent.v1.Common.Ticket;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** The connections of a unit. A connection is first taken, and its branch begins at first use. */
public final class Enlistments {
  private final UnitState state;
  private final Background background;
  private final List<OwnBranch> branches = new CopyOnWriteArrayList<>();
  /**
   * The connections that a join may finish after its end. The application has not passed them in.
   */
  private final List<OwnBranch> lent = new CopyOnWriteArrayList<>();
  /** The connections that a {@link HeldJoin} releases. */
  private volatile List<OwnBranch> handedOver = List.of();
  /** Held while a connection is taken or registered, which includes the deferred Begin. */
  final ReentrantLock lock = new ReentrantLock();
  private volatile Supplier<Modes> modes = () -> Modes.UNCHANGED;
  private volatile String refusal; // Null if the unit may use connections.
  private boolean sealed;

  Enlistments(UnitState state, Background background) {
    this.state = state;
    this.background = background;
  }

  /** Makes every use of a connection fail with this message. */
  void refuseAll(String message) {
    refusal = message;
  }

  /** The supplier is called on the thread that obtains a connection, or first uses an older one. */
  public void setModes(Supplier<Modes> supplier) {
    modes = supplier;
  }

  private OwnBranch withModes(OwnBranch branch) {
    Modes wanted = modes.get();
    if (!wanted.equals(Modes.UNCHANGED)) {
      branch.setModes(wanted);
    }
    return branch;
  }

  /** The unit's connection from this source, which is borrowed if necessary. */
  public OwnBranch connection(ConnectionSource source, ConnectionSource.Login login) {
    OwnBranch known = find(source, login);
    return known != null ? onSameRoute(known) : locked(() -> {
      OwnBranch found = find(source, login);
      if (found != null) {
        return onSameRoute(found);
      }
      try {
        return withModes(adopt(source.borrow(login)));
      } catch (SQLException e) {
        throw source.unavailable(e);
      }
    });
  }

  private OwnBranch onSameRoute(OwnBranch branch) {
    try {
      branch.lease().source().checkRoute(branch.lease());
      return branch;
    } catch (AssentException e) {
      state.fail(e);
      throw e;
    }
  }

  /** The branch on a connection that the application has obtained, possibly before this unit. */
  public OwnBranch branchOn(Lease lease) {
    OwnBranch known = lease.branch();
    if (known != null && branches.contains(known)) {
      return known;
    }
    return locked(() -> branches.stream().filter(branch -> branch.lease() == lease).findFirst()
        .orElseGet(() -> withModes(add(OwnBranch.take(lease, false)))));
  }

  /** Takes a framework's connection, on which a caught error has the database's own effect. */
  public void enlist(Lease lease) {
    locked(() -> addLent(lease)).guard().tolerateCaughtErrors();
  }

  /** Runs the step under the lock, if the branch has not begun by then. */
  void ifWaiting(OwnBranch branch, Runnable step) {
    if (branch.isWorking()) {
      return;
    }
    locked(() -> {
      if (branch.isWaiting()) {
        step.run();
      }
      return branch;
    });
  }

  private OwnBranch locked(Supplier<OwnBranch> step) {
    return state.work(() -> {
      if (refusal != null) {
        throw new InvalidRequestException(refusal);
      }
      lock.lock();
      try {
        return step.get();
      } finally {
        lock.unlock();
      }
    });
  }

  private OwnBranch find(ConnectionSource source, ConnectionSource.Login login) {
    for (OwnBranch branch : branches) {
      if (branch.lease().isFrom(source, login)) {
        return branch;
      }
    }
    return null;
  }

  private OwnBranch adopt(Lease borrowed) {
    try {
      return addLent(borrowed);
    } finally {
      borrowed.releaseQuietly();
    }
  }

  private OwnBranch addLent(Lease lease) {
    OwnBranch branch = add(OwnBranch.take(lease, true));
    lent.add(branch);
    return branch;
  }

  private OwnBranch add(OwnBranch branch) {
    synchronized (this) {
      if (!sealed) {
        branches.add(branch);
        return branch;
      }
    }
    branch.abandon();
    throw new InvalidRequestException(state + " has ended and accepts no more work: begin another");
  }

  List<OwnBranch> all() {
    return branches;
  }

  /** Without those that were registered for an agent to finish. */
  List<OwnBranch> lent() {
    return lent;
  }

  /** From now on, {@link #release} leaves out exactly these. */
  void handOver(List<OwnBranch> held) {
    handedOver = held;
  }

  public List<OwnBranch> used() {
    List<OwnBranch> used = new ArrayList<>(branches);
    used.removeIf(branch -> !branch.isUsed());
    return used;
  }

  /** Whether another connection is in use for its resource, and both are meant for writes. */
  boolean wouldBeSecondSession(OwnBranch branch) {
    return branches.stream().anyMatch(other -> other.isUsed()
        && other.resource().equals(branch.resource()) && !other.lease().asksForReadOnly()
        && !branch.lease().asksForReadOnly());
  }

  /** The used connections without those that run a local transaction. */
  List<OwnBranch> usedBranches() {
    return branches.stream().filter(branch -> branch.isUsed() && !branch.isLocal()).toList();
  }

  /** The tickets of sessions that vote for themselves, and of unused branches. */
  List<Ticket> tickets() {
    return branches.stream().map(OwnBranch::ticket).filter(Objects::nonNull).toList();
  }

  /** The failure, or null. With {@code undone}, even one that a savepoint has undone. */
  AbortedException failure(boolean undone) {
    for (OwnBranch branch : branches) {
      AbortedException failure = branch.guard().failure(false);
      if (failure != null) {
        return failure;
      }
    }
    return !undone ? null : branches.stream().map(branch -> branch.guard().failure(true))
        .filter(Objects::nonNull).findFirst().orElse(null);
  }

  void seal() {
    synchronized (this) {
      sealed = true;
    }
    branches.forEach(branch -> branch.guard().seal());
  }

  void prepare() {
    background.together(usedBranches(), OwnBranch::prepare);
  }

  void abandon() {
    seal();
    // Concurrently, so that an unreachable database does not delay releasing the others' locks.
    background.together(branches, OwnBranch::abandon);
  }

  /** Ends the prepared branches as the coordinator has decided. */
  void apply(Result result) {
    if (result.committed() || result.aborted()) {
      background.together(branches.stream().filter(OwnBranch::isPrepared).toList(),
          result.committed() ? OwnBranch::commit : OwnBranch::rollBack);
    }
    if (result.committed()) {
      branches.stream().filter(branch -> branch.isLocal() && branch.isWorking())
          .forEach(Enlistments::endReader);
    }
  }

  /** It has written nothing, so its failure does not change the outcome. */
  private static void endReader(OwnBranch reader) {
    AssentException failure;
    try {
      failure = reader.commitUnpromoted();
    } catch (OutcomeUnknownException e) {
      failure = e;
    }
    if (failure != null) {
      Background.LOG.log(System.Logger.Level.INFO, failure.getMessage());
    }
  }

  /** In reverse order, so that a thread that waits for the first finds the others free. */
  void release() {
    seal();
    for (int i = branches.size() - 1; i >= 0; i--) {
      if (!handedOver.contains(branches.get(i))) {
        branches.get(i).release();
      }
    }
  }

  boolean hasEscaped(Throwable applicationError) {
    return branches.stream().anyMatch(branch -> branch.hasEscaped(applicationError));
  }

  void throwIfEscaped(Throwable applicationError) {
    for (OwnBranch branch : branches) {
      if (branch.hasEscaped(applicationError)) {
        throw new HeuristicException(state + ": COMMIT or ROLLBACK was sent on the driver's "
            + "connection to " + branch.resource() + ". Data may have been kept there, while the "
            + "other databases were rolled back: check the data before you retry", state.gtrid,
            false, applicationError);
      }
    }
  }
}
