package assent.internal.transaction;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import assent.UnavailableException;
import assent.Work;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/** Runs a client's joins, and keeps its parkings. */
public final class Joins {
  private final Cluster cluster;
  private final String process = UUID.randomUUID().toString();
  private final Map<String, Parking> parkings = new HashMap<>(); // By gtrid.
  private boolean stopping;

  public Joins(Cluster cluster) {
    this.cluster = cluster;
    cluster.parkingsStop = this::stop;
  }

  /** The plain API's own joins may use any connection, so they are prepared at their end. */
  public boolean parks(Invitation invitation) {
    return cluster.safeguards().areOn()
        && (invitation.isRequest() || cluster.boundary != Boundary.DIRECT);
  }

  /** {@code receipts} gets the receipt, if there is one, before this method returns or throws. */
  public <E extends Exception> String run(Invitation invitation, Consumer<String> receipts,
      Work<String, E> work) throws E {
    JoinUnit join = !parks(invitation) ? new JoinUnit(cluster, invitation)
        : cluster.isInTestMode() ? new TestModeJoin(cluster, invitation) : resume(invitation);
    try {
      return Bodies.join(cluster, join, work);
    } finally {
      if (join instanceof ResumedJoin call) {
        call.parking.leave();
      }
      join.receipt().ifPresent(receipts);
    }
  }

  private ResumedJoin resume(Invitation invitation) {
    Parking parking = enter(invitation.context());
    try {
      return new ResumedJoin(cluster, invitation, parking, process);
    } catch (RuntimeException e) {
      parking.leave();
      throw e;
    }
  }

  /** If an earlier parking has ended with sessions, the leader refuses the new one. */
  private synchronized Parking enter(String context) {
    String gtrid = TransactionContext.parse(context).gtrid();
    if (stopping) {
      throw new UnavailableException("the service is stopping: retry the transaction", gtrid, true);
    }
    Parking known = parkings.get(gtrid);
    if (known != null && known.calls.enter()) {
      return known;
    }
    Parking parking = new Parking(cluster, context);
    parking.calls.enter();
    parkings.put(gtrid, parking);
    parking.ended.thenRun(() -> forget(gtrid, parking));
    return parking;
  }

  private synchronized void forget(String gtrid, Parking parking) {
    parkings.remove(gtrid, parking);
  }

  /** Parkings that can't prepare early get a short time for their callers to commit. */
  private void stop() {
    List<Parking> all;
    synchronized (this) {
      stopping = true;
      all = List.copyOf(parkings.values());
    }
    cluster.shared.background.together(all, parking -> {
      parking.prepareEarly();
      awaitEnd(parking);
      parking.giveUp("it is stopping");
      awaitEnd(parking);
    });
  }

  private static void awaitEnd(Parking parking) {
    parking.ended.copy().completeOnTimeout(null, HeldJoins.CLOSE_WAIT.toNanos(), NANOSECONDS)
        .join();
  }
}
