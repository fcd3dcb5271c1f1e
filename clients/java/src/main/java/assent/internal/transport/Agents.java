package assent.internal.transport;

import static java.util.concurrent.TimeUnit.SECONDS;

import assent.ClientOptions;
import assent.InvalidRequestException;
import assent.internal.transport.AgentChoice.Refusal;
import assent.internal.values.Checks;
import assent.internal.values.Environment;
import assent.v1.AdminServiceOuterClass.GetStatusRequest;
import assent.v1.Common.Reason;
import com.google.protobuf.Message;
import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Calls agents, and repeats a request until its answer is definite. */
public final class Agents implements AutoCloseable {
  /** The agent ends a branch at its deadline. A call waits this much longer for that answer. */
  private static final int DEADLINE_SLACK_SECONDS = 2;
  private static final int REQUEST_BYTES_MAX = (16 << 20) - (64 << 10);
  private static final Duration PAUSE_MAX = Duration.ofMillis(500);

  /** A reply, and the agent that sent it. */
  public record Served<R>(Server agent, R reply) {}

  private record Candidates(List<Server> servers, CallFailure missing) {}

  private final Duration retryFor;
  private final Dialer dialer;
  private final Map<Address, Server> servers = new ConcurrentHashMap<>();
  private final AgentChoice choice;
  private final AgentDirectory directory;
  private final boolean hasEntries;
  private final boolean hasEntryForAll;
  private final Set<String> listed;

  public Agents(ClientOptions options, Coordinators coordinators) {
    retryFor = options.timeouts().work();
    dialer = coordinators.dialer().with(options.agentTls());
    hasEntries = options.hasAgents();
    List<String> entries = hasEntries ? List.of(options.agents().split(",", -1)) : List.of();
    Map<String, List<Server>> byResource = new HashMap<>();
    List<Server> all = new ArrayList<>();
    String source = Environment.source("agents", Environment.AGENTS, options.agents());
    for (String entry : entries) {
      int equals = entry.indexOf('=');
      if (entry.strip().startsWith("=")) {
        throw new InvalidRequestException(source + ": '" + Checks.shown(entry, 100)
            + "' names no resource; use HOST:PORT or RESOURCE=HOST:PORT");
      }
      Server server = server(Address.parse(source, entry.substring(equals + 1)));
      all.add(server);
      if (equals >= 0) {
        // A later entry takes precedence.
        byResource.computeIfAbsent(entry.substring(0, equals).strip(), name -> new ArrayList<>())
            .add(0, server);
      }
    }
    choice = new AgentChoice(byResource, all.stream().distinct().toList());
    hasEntryForAll = entries.stream().anyMatch(entry -> !entry.contains("="));
    listed = byResource.keySet();
    directory = new AgentDirectory((group, limit) -> coordinators.call(Verb.GET_STATUS, group)
        .send(GetStatusRequest.getDefaultInstance(), limit),
        hasEntries ? List.of() : List.of(Address.parse("agents", options.agents())));
  }

  private Server server(Address address) {
    return servers.computeIfAbsent(address, key -> new Server("agent", key, dialer));
  }

  public static Deadline withSlack(Deadline deadline) {
    return deadline.offset(DEADLINE_SLACK_SECONDS, SECONDS);
  }

  public static boolean servesNot(CallFailure failure) {
    return failure.detail().getReason() == Reason.REASON_UNKNOWN_RESOURCE;
  }

  /** Sends a branch's first request to each candidate in turn, until one does not refuse. */
  public <Q extends Message, R extends Message> Served<R> first(String gtrid, String resource,
      Verb<Q, R> verb, Q request, Deadline deadline) throws CallFailure {
    Map<Server, CallFailure> refused = new HashMap<>();
    Backoff backoff = new Backoff(PAUSE_MAX);
    Deadline started = Deadlines.after(Duration.ZERO);
    Deadline since = null;
    for (Deadline giveUp = withSlack(deadline);;) {
      Candidates candidates = candidates(gtrid, resource, since, deadline);
      for (Server server : candidates.servers()) {
        if (refused.containsKey(server)) {
          continue;
        }
        try {
          R reply = call(server, verb, request, deadline, true);
          choice.prefer(resource, server);
          return new Served<>(server, reply);
        } catch (CallFailure failure) {
          if (Refusal.of(failure, request) == Refusal.NONE) {
            throw failure;
          }
          refused.put(server, failure);
        }
      }
      if (since == null) { // A new lookup may name other agents.
        since = started;
        continue;
      }
      List<CallFailure> round = new ArrayList<>();
      candidates.servers().forEach(server -> round.add(refused.get(server)));
      if (candidates.missing() != null) {
        round.add(candidates.missing());
      }
      CallFailure highest = summarize(resource, round, request);
      giveUp = giveUp.minimum(Deadlines.after(retryFor));
      if (!Refusal.of(highest, request).isTransient()
          || !backoff.pause(highest.retryDelay(), giveUp, true)) {
        throw highest;
      }
      since = Deadlines.after(AgentDirectory.LOOKUP_INTERVAL.negated());
      refused.values().removeIf(failure -> !servesNot(failure));
    }
  }

  /** A resource without an entry tries the agents of the other resources before any lookup. */
  private Candidates candidates(String gtrid, String resource, Deadline since, Deadline deadline)
      throws CallFailure {
    if (hasEntryForAll || listed.contains(resource) || hasEntries && since == null) {
      return new Candidates(choice.candidates(resource), null);
    }
    directory.update(since, gtrid, deadline);
    AgentDirectory.Found found = directory.find(resource);
    return new Candidates(choice.learn(resource, found.addresses().stream().map(this::server)),
        found.missing());
  }

  /** The highest refusal, with the messages of all. */
  private static CallFailure summarize(String resource, List<CallFailure> refused,
      Message request) {
    refused.sort(Comparator.comparing(one -> Refusal.of(one, request), Comparator.reverseOrder()));
    CallFailure highest = refused.get(0);
    String message = refused.stream().map(Exception::getMessage).collect(Collectors.joining("; "));
    if (servesNot(highest)) {
      message = "no agent serves resource '" + Checks.shown(resource, 100) + "': " + message;
    }
    return new CallFailure(message, highest.code(), highest.detail(), highest.neverSent());
  }

  /** A later call, at the agent that has answered the first. */
  public <Q extends Message, R extends Message> R call(Server agent, Verb<Q, R> verb, Q request,
      Deadline deadline) throws CallFailure {
    return call(agent, verb, request, deadline, false);
  }

  /** A refusal of a first request is thrown at once, unless an earlier attempt was ambiguous. */
  private <Q extends Message, R extends Message> R call(Server agent, Verb<Q, R> verb, Q request,
      Deadline deadline, boolean first) throws CallFailure {
    if (request.getSerializedSize() > REQUEST_BYTES_MAX) {
      throw new InvalidRequestException(verb + ": a request of " + request.getSerializedSize()
          + " bytes exceeds the limit of " + REQUEST_BYTES_MAX + ": send it in parts");
    }
    Backoff backoff = new Backoff(PAUSE_MAX);
    boolean ambiguous = false;
    for (Deadline giveUp = withSlack(deadline);;) {
      try {
        agent.awaitConnection(verb, withSlack(deadline));
        return agent.call(verb, request, withSlack(deadline));
      } catch (CallFailure failure) {
        if (first && !ambiguous && Refusal.of(failure, request) != Refusal.NONE) {
          throw failure;
        }
        ambiguous |= failure.ambiguous() || first && mayPass(failure);
        if (ambiguous) {
          failure.markAmbiguous();
        }
        if (ambiguous || failure.code() == Status.Code.ABORTED) {
          choice.avoid(agent);
          directory.expire();
        }
        giveUp = giveUp.minimum(Deadlines.after(retryFor));
        if (!mayPass(failure) || !backoff.pause(failure.retryDelay(), giveUp, true)) {
          throw failure;
        }
      }
    }
  }

  private static boolean mayPass(CallFailure failure) {
    return switch (failure.code()) {
      case UNAVAILABLE -> true;
      case RESOURCE_EXHAUSTED -> failure.answered(); // Otherwise a message was too large.
      default -> failure.isTransient() && !failure.answered();
    };
  }

  @Override
  public void close() {
    servers.values().forEach(Server::close);
  }
}
