package assent.internal.transaction;

import assent.AssentException;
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
import assent.v1.AdminServiceOuterClass.GetStatusRequest;
import assent.v1.AdminServiceOuterClass.ResourceStatus;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Queries to the coordinators. */
public final class Queries {
  private Queries() {}

  public static Result resolve(Cluster cluster, String gtrid, Duration timeout) {
    cluster.shared.admission.checkOpen();
    Checks.duration("timeout", timeout, Duration.ZERO, Duration.ofDays(1));
    try {
      return Replies.of(gtrid, cluster.shared.coordinators.get(Verb.GET,
          Checks.text("gtrid", gtrid, 1, 64), timeout,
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
      return cluster.shared.coordinators.call(Verb.GET_STATUS, null)
          .send(GetStatusRequest.getDefaultInstance(), timeout).getResourcesList().stream()
          .collect(Collectors.toMap(ResourceStatus::getName, ResourceStatus::getAgents));
    } catch (CallFailure failure) {
      throw Failures.notStarted(failure, "");
    }
  }

  public static Rows ask(Cluster cluster, String sql, List<String> resources, String reduce,
      boolean consistent, Duration timeout) {
    cluster.shared.admission.checkOpen();
    Checks.duration("timeout", timeout, Duration.ofMillis(1), Duration.ofMinutes(10));
    if (consistent) { // Its barrier waits for unreported branches.
      cluster.shared.reports.sendOlderThan(Duration.ZERO);
    }
    AskReply reply;
    try {
      reply = cluster.shared.coordinators.call(Verb.ASK, Routes.FIRST_GROUP).waitingUpTo(timeout)
          .send(AskRequest.newBuilder().setSql(Checks.unicode("sql", sql))
              .addAllResources(resources).setReduce(reduce).setConsistent(consistent)
              .setLimitMs(Deadlines.millis(timeout)).build(), cluster.shared.timeouts.begin());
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
