package assent.internal.transaction;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import assent.LockLostException;
import assent.LockNotAvailableException;
import assent.LockRequest;
import assent.NamedLock;
import assent.UnavailableException;
import assent.internal.transport.Background;
import assent.internal.transport.CallFailure;
import assent.internal.transport.Deadlines;
import assent.internal.transport.Liveness;
import assent.internal.transport.Routes;
import assent.internal.transport.Verb;
import assent.internal.values.Checks;
import assent.v1.Common.AcquireLockReply;
import assent.v1.Common.AcquireLockRequest;
import assent.v1.Common.LockHolder;
import assent.v1.Common.LockOwner;
import assent.v1.Common.Reason;
import assent.v1.Common.ReleaseLockRequest;
import assent.v1.Common.RenewLeaseRequest;
import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A named lock outside a transaction. Each has its own lease, so that other locks can't keep alive
 * one whose release has failed.
 */
final class LeasedLock implements NamedLock {
  private final Shared shared;
  private final String name;
  private final LockOwner owner =
      LockOwner.newBuilder().setClient(Liveness.newId()).setNumber(1).build();
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile Deadline expires = Deadlines.after(Duration.ZERO);
  private volatile String renewalFailure = "";
  private long token;

  private LeasedLock(Shared shared, String name) {
    this.shared = shared;
    this.name = name;
  }

  /** Requests a lock for a client or a transaction. */
  static AcquireLockReply request(Shared shared, LockRequest lock, LockOwner owner,
      String transactionToken) {
    AcquireLockReply reply;
    try {
      reply = shared.coordinators.call(Verb.ACQUIRE_LOCK, Routes.FIRST_GROUP)
          .waitingUpTo(lock.maxWait()).send(AcquireLockRequest.newBuilder().setName(lock.name())
              .setOwner(owner).setShared(lock.shared()).setLabel(lock.label())
              .setWaitMs(Deadlines.millis(lock.maxWait())).setTransactionToken(transactionToken)
              .setConfirmsGrant(owner.getGtrid().isEmpty())
              .build(), lock.maxWait().plus(shared.timeouts.begin()));
    } catch (CallFailure failure) {
      if (failure.denied() && !owner.getGtrid().isEmpty()) {
        throw Failures.deniedWork(failure, owner.getGtrid(), "");
      }
      boolean ended = failure.code() == Status.Code.ABORTED
          || failure.detail().getReason() == Reason.REASON_NOT_ACTIVE;
      throw ended ? new UnavailableException(failure.getMessage(), owner.getGtrid(), true)
          : Failures.notStarted(failure, owner.getGtrid());
    }
    if (reply.getToken() == 0) {
      throw new LockNotAvailableException("lock '" + Checks.shown(lock.name(), 256)
          + "' was not available within " + lock.maxWait().toMillis() + " ms; its holders are "
          + reply.getHoldersList().stream().map(LeasedLock::describe).toList(), owner.getGtrid());
    }
    return reply;
  }

  private static String describe(LockHolder holder) {
    LockOwner owner = holder.getOwner();
    return !holder.getLabel().isEmpty() ? Checks.shown(holder.getLabel(), 128)
        : owner.getGtrid().isEmpty() ? "client " + Long.toUnsignedString(owner.getClient())
        : owner.getGtrid();
  }

  static NamedLock acquire(Shared shared, LockRequest request) {
    LeasedLock lock = new LeasedLock(shared, request.name());
    try {
      lock.obtain(request);
      return lock;
    } catch (UnavailableException | LockLostException e) {
      lock.release(); // It may have been granted.
      throw e;
    }
  }

  private void obtain(LockRequest request) {
    Deadline giveUp = Deadlines.after(request.maxWait());
    Duration lease = requestFor(request, request.maxWait());
    // The grant came at an unknown time during the wait. A repeated request confirms it.
    for (boolean last = false;
        !last && Deadlines.left(expires).compareTo(lease.multipliedBy(3).dividedBy(4)) < 0;) {
      last = giveUp.isExpired();
      lease = requestFor(request, Deadlines.left(giveUp));
    }
    if (!held()) {
      throw lost();
    }
    keep(lease.dividedBy(4));
  }

  /** Returns the lease, which is counted from before the request. */
  private Duration requestFor(LockRequest lock, Duration wait) {
    Deadline sent = Deadlines.after(Duration.ZERO);
    AcquireLockReply reply =
        request(shared, new LockRequest(name, lock.shared(), wait, lock.label()), owner, "");
    token = reply.getToken();
    expires = sent.offset(reply.getLeaseMs(), MILLISECONDS);
    return Duration.ofMillis(reply.getLeaseMs());
  }

  private void keep(Duration interval) {
    shared.background.later(
        Collections.min(List.of(interval, Deadlines.left(expires).dividedBy(4))), () -> {
          if (held()) {
            Deadline renewed = renew(Deadlines.left(expires));
            if (held()) {
              expires = renewed;
              keep(interval);
            }
          }
        });
  }

  /** Returns the new expiry, which is counted from before the request. */
  private Deadline renew(Duration retryFor) {
    Deadline sent = Deadlines.after(Duration.ZERO);
    try {
      return sent.offset(shared.coordinators.call(Verb.RENEW_LEASE, Routes.FIRST_GROUP)
          .send(RenewLeaseRequest.newBuilder().setClient(owner.getClient()).build(), retryFor)
          .getLeaseMs(), MILLISECONDS);
    } catch (CallFailure failure) {
      renewalFailure = " (" + failure.getMessage() + ")";
      return sent;
    }
  }

  @Override
  public long token() {
    return token;
  }

  @Override
  public boolean held() {
    return !closed.get() && !expires.isExpired();
  }

  @Override
  public void close() {
    boolean wasHeld = held();
    if (release() && !wasHeld) {
      throw lost();
    }
  }

  /** False if it was released before. */
  private boolean release() {
    if (closed.getAndSet(true)) {
      return false;
    }
    try {
      shared.coordinators.call(Verb.RELEASE_LOCK, Routes.FIRST_GROUP).send(
          ReleaseLockRequest.newBuilder().setName(name).setOwner(owner).build(),
          shared.timeouts.rollback());
    } catch (CallFailure failure) {
      Background.LOG.log(System.Logger.Level.WARNING, "lock '" + Checks.shown(name, 256)
          + "' stays held until its lease expires: " + failure.getMessage());
    }
    return true;
  }

  private LockLostException lost() {
    return new LockLostException("the lease of lock '" + Checks.shown(name, 256) + "' expired, so "
        + "another process may have acquired it" + renewalFailure, "");
  }
}
