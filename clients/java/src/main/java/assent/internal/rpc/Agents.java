package assent.internal.rpc;

import static java.util.concurrent.TimeUnit.SECONDS;

import assent.InvalidRequestException;
import assent.Tls;
import assent.internal.Checks;
import assent.v1.Common.Reason;
import com.google.protobuf.Message;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Finds the agent of each resource, and repeats a request until its answer is definite. */
public final class Agents implements AutoCloseable {
  /** The agent ends a branch at its deadline. A call waits this much longer for that answer. */
  private static final int DEADLINE_SLACK_SECONDS = 2;
  private static final int REQUEST_BYTES_MAX = (16 << 20) - (64 << 10);
  private static final Duration PAUSE_MAX = Duration.ofMillis(500);

  /** A reply, and the agent that sent it. */
  public record Served<R>(Server agent, R reply) {}

  private final Duration retryFor;
  private final Map<Address, Server> servers = new LinkedHashMap<>();
  private final Map<String, Server> configured = new HashMap<>();
  private final Map<String, Server> found = new ConcurrentHashMap<>();

  /** The entries are HOST:PORT or RESOURCE=HOST:PORT, separated by commas. */
  public Agents(String entries, Tls tls, Duration retryFor) {
    this.retryFor = retryFor;
    Dialer dialer = new Dialer(tls);
    for (String entry : entries.split(",", -1)) {
      int equals = entry.indexOf('=');
      Server server = servers.computeIfAbsent(Address.parse("agents", entry.substring(equals + 1)),
          address -> new Server("agent", address, dialer));
      if (equals >= 0) {
        configured.put(entry.substring(0, equals).strip(), server);
      }
    }
  }

  public static Deadline withSlack(Deadline deadline) {
    return deadline.offset(DEADLINE_SLACK_SECONDS, SECONDS);
  }

  public static boolean servesNot(CallFailure failure) {
    return failure.detail().getReason() == Reason.REASON_UNKNOWN_RESOURCE;
  }

  /** The first call for a resource in a transaction. */
  public <Q extends Message, R extends Message> Served<R> first(String resource, Verb<Q, R> verb,
      Q request, Deadline deadline) throws CallFailure {
    Server known = configured.getOrDefault(resource, found.get(resource));
    if (known == null) {
      return search(resource, verb, request, deadline);
    }
    try {
      return new Served<>(known, call(known, verb, request, deadline));
    } catch (CallFailure failure) {
      if (failure.neverSent() || servesNot(failure)) {
        found.remove(resource); // The next transaction looks for another.
      }
      throw failure;
    }
  }

  /** Waits for unreachable agents only while no other serves the resource. */
  private <Q extends Message, R extends Message> Served<R> search(String resource,
      Verb<Q, R> verb, Q request, Deadline deadline) throws CallFailure {
    List<Server> candidates = new ArrayList<>(servers.values());
    List<String> refusals = new ArrayList<>();
    Deadline giveUp = Deadlines.after(retryFor).minimum(deadline);
    Backoff backoff = new Backoff(PAUSE_MAX);
    while (true) {
      CallFailure unreachable = null;
      for (Server server : List.copyOf(candidates)) {
        try {
          R reply = call(server, verb, request, deadline, false);
          found.put(resource, server);
          return new Served<>(server, reply);
        } catch (CallFailure failure) {
          if (servesNot(failure)) {
            candidates.remove(server);
            refusals.add(failure.getMessage());
          } else if (failure.neverSent() && !failure.ambiguous()) {
            unreachable = failure;
          } else {
            throw failure;
          }
        }
      }
      if (unreachable == null) {
        throw new InvalidRequestException("no agent serves resource '"
            + Checks.shown(resource, 100) + "': " + String.join("; ", refusals));
      }
      if (!backoff.pause(Duration.ZERO, giveUp, true)) {
        throw unreachable;
      }
    }
  }

  /** A later call, at the agent that has answered the first. */
  public <Q extends Message, R extends Message> R call(Server agent, Verb<Q, R> verb, Q request,
      Deadline deadline) throws CallFailure {
    return call(agent, verb, request, deadline, true);
  }

  private <Q extends Message, R extends Message> R call(Server agent, Verb<Q, R> verb, Q request,
      Deadline deadline, boolean waitIfUnreachable) throws CallFailure {
    if (request.getSerializedSize() > REQUEST_BYTES_MAX) {
      throw new InvalidRequestException(verb + ": a request of " + request.getSerializedSize()
          + " bytes exceeds the limit of " + REQUEST_BYTES_MAX + ": send it in parts");
    }
    Backoff backoff = new Backoff(PAUSE_MAX);
    Deadline giveUp = null;
    for (CallFailure earlier = null;;) {
      try {
        return agent.call(verb, request, withSlack(deadline));
      } catch (CallFailure failure) {
        failure.follow(earlier);
        earlier = failure;
        giveUp = giveUp == null ? Deadlines.after(retryFor).minimum(withSlack(deadline)) : giveUp;
        if (!mayPass(failure) || failure.neverSent() && !waitIfUnreachable && !failure.ambiguous()
            || !backoff.pause(failure.retryDelay(), giveUp, true)) {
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
