package assent.internal.transport;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import assent.v1.AdminServiceOuterClass.GetStatusReply;
import assent.v1.AdminServiceOuterClass.ResourceStatus;
import assent.v1.Common.ErrorDetail;
import assent.v1.Common.Reason;
import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

/** The agents that the coordinators name for each resource. */
final class AgentDirectory {
  static final Duration LOOKUP_INTERVAL = Duration.ofMillis(250);
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(5);

  /** Calls GetStatus at the leader of a group. */
  interface Lookup {
    GetStatusReply call(String group, Duration retryFor) throws CallFailure;
  }

  /** The addresses to try. {@code missing} is a refusal if the coordinators name none, or null. */
  record Found(List<Address> addresses, CallFailure missing) {}

  private final Lookup lookup;
  private final List<Address> fallback;
  private final Lock turn = new ReentrantLock();
  private Deadline nextLookup = Deadlines.after(Duration.ZERO);
  private volatile GetStatusReply status = GetStatusReply.getDefaultInstance();
  private volatile CallFailure failure =
      new CallFailure("the coordinators have not answered yet", Status.Code.UNAVAILABLE);
  private volatile Deadline updatedAt;

  /** A fallback is tried last, if it may be an agent that is not named by that address. */
  AgentDirectory(Lookup lookup, List<Address> fallback) {
    this.lookup = lookup;
    this.fallback = fallback;
  }

  void expire() {
    updatedAt = null;
  }

  private boolean updatedAfter(Deadline since) {
    Deadline updated = updatedAt;
    return updated != null && (since == null || since.isBefore(updated));
  }

  /** Asks the transaction's leader, unless a lookup has ended after {@code since} (null: ever). */
  void update(Deadline since, String gtrid, Deadline deadline) throws CallFailure {
    try {
      if (!updatedAfter(since) && turn.tryLock(deadline.timeRemaining(NANOSECONDS), NANOSECONDS)) {
        try {
          if (!updatedAfter(since)) {
            lookUp(Routes.groupOf(gtrid), deadline);
          }
        } finally {
          turn.unlock();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CallFailure("the lookup of its agents was interrupted", Status.Code.CANCELLED);
    }
  }

  private void lookUp(String group, Deadline deadline) throws InterruptedException {
    NANOSECONDS.sleep(nextLookup.timeRemaining(NANOSECONDS));
    try {
      Deadline giveUp = deadline.minimum(Deadlines.after(LOOKUP_TIMEOUT));
      status = lookup.call(group, Deadlines.left(giveUp));
      failure = null;
    } catch (CallFailure e) {
      if (Thread.interrupted()) {
        throw new InterruptedException(); // This is not a result for other threads.
      }
      failure = e;
    } finally {
      nextLookup = Deadlines.after(LOOKUP_INTERVAL);
    }
    updatedAt = Deadlines.after(Duration.ZERO);
  }

  Found find(String resource) {
    CallFailure failed = failure;
    GetStatusReply reply = status;
    ResourceStatus entry = reply.getResourcesList().stream()
        .filter(one -> one.getName().equals(resource)).findAny()
        .orElse(ResourceStatus.getDefaultInstance());
    List<Address> named = entry.getAgentAddressesList().stream().map(Address::parseOrNull)
        .filter(Objects::nonNull).toList();
    if (!named.isEmpty()) {
      Stream<Address> possible = fallback.stream().filter(last -> entry.getAgents() > named.size()
          || named.stream().anyMatch(one -> one.port() == last.port()));
      return new Found(Stream.concat(named.stream(), possible).distinct().toList(), null);
    }
    if (failed != null) {
      return failed.mayAskAgain()
          ? unreachable("its agents could not be looked up: " + failed.getMessage())
          : unnamed(fallback, failed.getMessage());
    }
    if (entry.getAgents() > 0) {
      return unnamed(fallback, "the coordinators have no address of its agents");
    }
    if (!entry.getName().isEmpty() || !reply.getCatalogIncomplete().isEmpty()) {
      return unreachable("no agent is available for it; see `assentctl status`");
    }
    // Old coordinators may not know a resource while its agents are disconnected.
    return unnamed(reply.getReadableRecordSet() == 0 ? fallback : List.of(),
        "it is not among the coordinators' resources "
        + reply.getResourcesList().stream().map(ResourceStatus::getName).toList());
  }

  private static Found unreachable(String why) {
    return new Found(List.of(),
        new CallFailure(why, Status.Code.UNAVAILABLE, ErrorDetail.getDefaultInstance(), true));
  }

  private static Found unnamed(List<Address> addresses, String why) {
    return new Found(addresses, new CallFailure(
        why + ": add it to ClientOptions.agents, or set the agent's `advertise`",
        Status.Code.NOT_FOUND,
        ErrorDetail.newBuilder().setReason(Reason.REASON_UNKNOWN_RESOURCE).build(), false));
  }
}
