package assent.internal.transport;

import assent.v1.BranchServiceOuterClass.OpenRequest;
import com.google.protobuf.Message;
import io.grpc.Status.Code;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The order in which to try agents (docs/guides/client-grpc.md, "Choosing an agent"). */
final class AgentChoice {
  /**
   * A failure of a branch's first call that ran no work, so another agent may get the request. The
   * highest is reported.
   */
  enum Refusal {
    NONE, UNKNOWN_RESOURCE, MISCONFIGURED, NOT_HOLDER, NEVER_SENT, UNAVAILABLE, BUSY;

    static Refusal of(CallFailure failure, Message request) {
      if (failure.ambiguous()) {
        return NONE;
      }
      Code code = failure.code();
      // UNAVAILABLE without a reason is no refusal: a stopping agent returns it for running work
      // too.
      return switch (failure.detail().getReason()) {
        case REASON_UNKNOWN_RESOURCE -> UNKNOWN_RESOURCE;
        case REASON_BRANCH_LOST -> NOT_HOLDER;
        case REASON_NOT_ACTIVE ->
            request instanceof OpenRequest open && !open.getGid().isEmpty() ? NOT_HOLDER : NONE;
        case REASON_NOT_LEADER -> UNAVAILABLE;
        case REASON_DATABASE -> switch (code) {
          case UNAVAILABLE -> UNAVAILABLE;
          case FAILED_PRECONDITION -> MISCONFIGURED;
          default -> NONE;
        };
        case REASON_LIMIT -> code == Code.RESOURCE_EXHAUSTED ? BUSY : NONE;
        default -> failure.neverSent() ? NEVER_SENT : NONE;
      };
    }

    boolean isTransient() {
      return compareTo(NEVER_SENT) >= 0;
    }
  }

  private final Map<String, List<Server>> byResource;
  private volatile List<Server> others;

  AgentChoice(Map<String, List<Server>> byResource, List<Server> others) {
    this.byResource = new ConcurrentHashMap<>(byResource);
    this.others = others;
  }

  List<Server> candidates(String resource) {
    return byResource.getOrDefault(resource, others);
  }

  /** Returns the candidates, with these agents. Their order is kept while they are the same. */
  List<Server> learn(String resource, Stream<Server> learned) {
    List<Server> agents = Stream.concat(learned, others.stream()).distinct().toList();
    List<Server> order = candidates(resource);
    if (order.size() == agents.size() && order.containsAll(agents)) {
      return order;
    }
    byResource.put(resource, agents);
    return agents;
  }

  void prefer(String resource, Server agent) {
    List<Server> order = candidates(resource);
    if (order.indexOf(agent) > 0) {
      byResource.put(resource, moveToEnd(order, one -> one != agent));
    }
  }

  /** Makes it the last choice for every resource. */
  void avoid(Server agent) {
    others = moveToEnd(others, agent::equals);
    byResource.replaceAll((resource, order) -> moveToEnd(order, agent::equals));
  }

  private static List<Server> moveToEnd(List<Server> order, Predicate<Server> selected) {
    return order.stream().sorted(Comparator.comparing(selected::test)).toList();
  }
}
