package assent.internal.transaction;

import assent.InvalidRequestException;
import assent.UnavailableException;
import assent.internal.transport.CallFailure;
import assent.internal.transport.Coordinators;
import assent.internal.transport.Verb;
import assent.internal.values.Checks;
import assent.v1.AdminServiceOuterClass.GetStatusReply;
import assent.v1.AdminServiceOuterClass.GetStatusRequest;
import assent.v1.AdminServiceOuterClass.ResourceStatus;
import assent.v1.TransactionServiceOuterClass.State;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The kind of each resource's database, once a coordinator or an agent has named it. */
final class ResourceKinds {
  private final Map<String, String> kinds = new ConcurrentHashMap<>();
  private final Coordinators coordinators;
  private final Duration retryFor;

  ResourceKinds(Coordinators coordinators, Duration retryFor) {
    this.coordinators = coordinators;
    this.retryFor = retryFor;
  }

  void put(String resource, String kind) {
    kinds.put(resource, kind);
  }

  /** Null if it is not known yet. */
  String known(String resource) {
    return kinds.get(resource);
  }

  /** Learns the kind of a resource's database from a transaction that has a branch there. */
  void learn(String gtrid, String resource) throws CallFailure {
    coordinators.get(Verb.GET, gtrid, retryFor, reply -> {
      reply.getTransaction().getBranchesList().stream().filter(one -> !one.getKind().isEmpty())
          .forEach(one -> kinds.put(one.getResource(), one.getKind()));
      return kinds.containsKey(resource)
          || reply.getTransaction().getState() != State.STATE_ACTIVE;
    });
    if (!kinds.containsKey(resource)) {
      throw new UnavailableException(
          "transaction " + gtrid + " ended before its work in " + resource + " began", gtrid, true);
    }
  }

  /** The kind of a resource's database, for a caller without a transaction. */
  String of(String resource) {
    if (kinds.containsKey(resource)) {
      return kinds.get(resource);
    }
    GetStatusReply status;
    try {
      status = coordinators.call(Verb.GET_STATUS, null)
          .send(GetStatusRequest.getDefaultInstance(), retryFor);
    } catch (CallFailure failure) {
      throw Failures.notStarted(failure, "");
    }
    status.getResourcesList().stream().filter(one -> !one.getKind().isEmpty())
        .forEach(one -> kinds.put(one.getName(), one.getKind()));
    if (kinds.containsKey(resource)) {
      return kinds.get(resource);
    }
    List<String> names = status.getResourcesList().stream().map(ResourceStatus::getName).toList();
    String message = "no agent serves resource '" + Checks.shown(resource, 100)
        + "'; the coordinators' resources are " + names;
    throw names.contains(resource) || !status.getCatalogIncomplete().isEmpty()
        ? new UnavailableException(message, "", true) : new InvalidRequestException(message);
  }
}
