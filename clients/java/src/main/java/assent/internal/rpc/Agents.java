package assent.internal.rpc;

import static java.util.concurrent.TimeUnit.SECONDS;

import assent.InvalidRequestException;
import assent.Tls;
import assent.internal.Checks;
import assent.internal.rpc.AgentChoice.Refusal;
import assent.v1.Common.Reason;
import com.google.protobuf.Message;
import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Calls agents, and repeats a request until its answer is definite. */
public final class Agents implements AutoCloseable {
  /** The agent ends a branch at its deadline. A call waits this much longer for that answer. */
  private static final int DEADLINE_SLACK_SECONDS = 2;
  private static final int REQUEST_BYTES_MAX = (16 << 20) - (64 << 10);
  private static final Duration PAUSE_MAX = Duration.ofMillis(500);

  /** A reply, and the agent that sent it. */
  public record Served<R>(Server agent, R reply) {}

  private final Duration retryFor;
  private final Map<Address, Server> servers = new LinkedHashMap<>();
  private final AgentChoice choice;

  /** The entries are HOST:PORT or RESOURCE=HOST:PORT, separated by commas. */
  public Agents(String entries, Tls tls, Duration retryFor) {
    this.retryFor = retryFor;
    Dialer dialer = new Dialer(tls);
    Map<String, List<Server>> byResource = new HashMap<>();
    for (String entry : entries.split(",", -1)) {
      int equals = entry.indexOf('=');
      Server server = servers.computeIfAbsent(Address.parse("agents", entry.substring(equals + 1)),
          address -> new Server("agent", address, dialer));
      if (equals >= 0) {
        // A later entry takes precedence.
        byResource.computeIfAbsent(entry.substring(0, equals).strip(), name -> new ArrayList<>())
            .add(0, server);
      }
    }
    choice = new AgentChoice(byResource, List.copyOf(servers.values()));
  }

  public static Deadline withSlack(Deadline deadline) {
    return deadline.offset(DEADLINE_SLACK_SECONDS, SECONDS);
  }

  public static boolean servesNot(CallFailure failure) {
    return failure.detail().getReason() == Reason.REASON_UNKNOWN_RESOURCE;
  }

  /** Sends a branch's first request to each candidate in turn, until one does not refuse. */
  public <Q extends Message, R extends Message> Served<R> first(String resource, Verb<Q, R> verb,
      Q request, Deadline deadline) throws CallFailure {
    Map<Server, CallFailure> refused = new LinkedHashMap<>();
    Backoff backoff = new Backoff(PAUSE_MAX);
    for (Deadline giveUp = withSlack(deadline);;) {
      for (Server server : choice.candidates(resource)) {
        if (refused.containsKey(server) && servesNot(refused.get(server))) {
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
      CallFailure highest = summarize(resource, new ArrayList<>(refused.values()), request);
      giveUp = giveUp.minimum(Deadlines.after(retryFor));
      if (!Refusal.of(highest, request).isTransient()
          || !backoff.pause(highest.retryDelay(), giveUp, true)) {
        throw highest;
      }
    }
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
