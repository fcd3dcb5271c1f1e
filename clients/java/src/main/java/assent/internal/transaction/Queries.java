package assent.internal.transaction;

import assent.AssentException;
import assent.InvalidRequestException;
import assent.Outcome;
import assent.Result;
import assent.Rows;
import assent.UnavailableException;
import assent.internal.transport.CallFailure;
import assent.internal.transport.Deadlines;
import assent.internal.transport.Routes;
import assent.internal.transport.Verb;
import assent.internal.values.Checks;
import assent.internal.values.RowReader;
import assent.v1.AdminServiceOuterClass.AskReply;
import assent.v1.AdminServiceOuterClass.AskRequest;
import assent.v1.AdminServiceOuterClass.GetStatusReply;
import assent.v1.AdminServiceOuterClass.GetStatusRequest;
import assent.v1.AdminServiceOuterClass.ResourceStatus;
import assent.v1.TransactionServiceOuterClass.GetReply;
import assent.v1.TransactionServiceOuterClass.GetRequest;
import assent.v1.TransactionServiceOuterClass.State;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Questions to the coordinators. */
public final class Queries {
  private Queries() {}

  static GetReply get(Cluster cluster, Verb<GetRequest, GetReply> verb, String gtrid,
      Duration retryFor, Predicate<GetReply> settled) throws CallFailure {
    return get(cluster, verb, gtrid, Set.of(), retryFor, settled);
  }

  /** {@code missing} has the gids of the branches that this process's commit did not find. */
  static GetReply get(Cluster cluster, Verb<GetRequest, GetReply> verb, String gtrid,
      Set<String> missing, Duration retryFor, Predicate<GetReply> settled) throws CallFailure {
    return cluster.coordinators.call(verb, Routes.groupOf(gtrid)).until(settled)
        .send(GetRequest.newBuilder().setGtrid(gtrid).addAllMissing(missing).build(), retryFor);
  }

  public static Result resolve(Cluster cluster, String gtrid, Duration timeout) {
    cluster.checkOpen();
    Checks.duration("timeout", timeout, Duration.ZERO, Duration.ofDays(1));
    try {
      return Replies.of(gtrid, get(cluster, Verb.GET, Checks.text("gtrid", gtrid, 1, 64), timeout,
          reply -> Replies.isSettled(reply.getTransaction().getOutcome())));
    } catch (CallFailure failure) {
      if (!failure.mayAskAgain()) {
        throw Failures.notStarted(failure, gtrid);
      }
      return new Result(gtrid, Outcome.UNKNOWN, false, List.of(), Replies.NO_ABORT, false);
    }
  }

  /** The number of agents that serve each resource. Fails unless a leader answers in time. */
  public static Map<String, Integer> agentCounts(Cluster cluster, Duration timeout) {
    try {
      return cluster.coordinators.call(Verb.GET_STATUS, null)
          .send(GetStatusRequest.getDefaultInstance(), timeout).getResourcesList().stream()
          .collect(Collectors.toMap(ResourceStatus::getName, ResourceStatus::getAgents));
    } catch (CallFailure failure) {
      throw Failures.notStarted(failure, "");
    }
  }

  /** Learns the kind of a resource's database from a transaction that has a branch there. */
  static void learnKind(Cluster cluster, String gtrid, String resource) throws CallFailure {
    get(cluster, Verb.GET, gtrid, cluster.timeouts.begin(), reply -> {
      reply.getTransaction().getBranchesList().stream().filter(one -> !one.getKind().isEmpty())
          .forEach(one -> cluster.kinds.put(one.getResource(), one.getKind()));
      return cluster.kinds.containsKey(resource)
          || reply.getTransaction().getState() != State.STATE_ACTIVE;
    });
    if (!cluster.kinds.containsKey(resource)) {
      throw new UnavailableException(
          "transaction " + gtrid + " ended before its work in " + resource + " began", gtrid, true);
    }
  }

  /** The kind of a resource's database, for a caller without a transaction. */
  static String kindOf(Cluster cluster, String resource) {
    if (cluster.kinds.containsKey(resource)) {
      return cluster.kinds.get(resource);
    }
    GetStatusReply status;
    try {
      status = cluster.coordinators.call(Verb.GET_STATUS, null)
          .send(GetStatusRequest.getDefaultInstance(), cluster.timeouts.begin());
    } catch (CallFailure failure) {
      throw Failures.notStarted(failure, "");
    }
    status.getResourcesList().stream().filter(one -> !one.getKind().isEmpty())
        .forEach(one -> cluster.kinds.put(one.getName(), one.getKind()));
    if (cluster.kinds.containsKey(resource)) {
      return cluster.kinds.get(resource);
    }
    List<String> names = status.getResourcesList().stream().map(ResourceStatus::getName).toList();
    String message = "no agent serves resource '" + Checks.shown(resource, 100)
        + "'; the coordinators' resources are " + names;
    throw names.contains(resource) || !status.getCatalogIncomplete().isEmpty()
        ? new UnavailableException(message, "", true) : new InvalidRequestException(message);
  }

  public static Rows ask(Cluster cluster, String sql, List<String> resources, String reduce,
      boolean consistent, Duration timeout) {
    cluster.checkOpen();
    Checks.duration("timeout", timeout, Duration.ofMillis(1), Duration.ofMinutes(10));
    if (consistent) {
      cluster.reports.sendOlderThan(Duration.ZERO); // Its barrier waits for unreported branches.
    }
    AskReply reply;
    try {
      reply = cluster.coordinators.call(Verb.ASK, Routes.FIRST_GROUP).waitingUpTo(timeout).send(
          AskRequest.newBuilder().setSql(Checks.unicode("sql", sql)).addAllResources(resources)
              .setReduce(reduce).setConsistent(consistent).setLimitMs(Deadlines.millis(timeout))
              .build(), cluster.timeouts.begin());
    } catch (CallFailure failure) {
      throw failure.code() == Status.Code.FAILED_PRECONDITION
          ? new UnavailableException(failure.getMessage(), "", true)
          : Failures.notStarted(failure, "");
    }
    if (reply.getUnaskedCount() > 0 || reply.getResourcesCount() == 0) {
      throw new AssentException("the answer is incomplete" + reply.getUnaskedList().stream()
          .map(one -> "; " + one.getResource() + " did not answer: " + one.getReason())
          .collect(Collectors.joining()), "", false, null);
    }
    return RowReader.read(reply.getColumnsList(), reply.getRowsList());
  }
}
