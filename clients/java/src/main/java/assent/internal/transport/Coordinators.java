package assent.internal.transport;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import assent.InvalidRequestException;
import assent.Tls;
import assent.internal.values.Checks;
import assent.internal.values.Environment;
import assent.v1.BatchServiceOuterClass.BatchReply;
import assent.v1.TransactionServiceOuterClass.BeginReply;
import assent.v1.TransactionServiceOuterClass.GetReply;
import assent.v1.TransactionServiceOuterClass.GetRequest;
import com.google.protobuf.Message;
import io.grpc.Deadline;
import io.grpc.Status;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Calls the coordinators: finds the leader, and retries. */
public final class Coordinators implements AutoCloseable {
  private static final Duration ATTEMPT_MIN = Duration.ofMillis(100);
  private static final Duration PAUSE_MAX = Duration.ofMillis(100);

  private final Dialer dialer;
  private final DirectDialer direct;
  private final Routes routes;
  private final Duration attemptTimeout;
  private final Map<Address, Node> nodes = new ConcurrentHashMap<>();
  private final BegunAhead ahead = new BegunAhead();
  private volatile boolean closed;
  private volatile String disabled;

  /** The addresses are separated by commas. */
  public Coordinators(String addresses, Tls tls, Duration attemptTimeout) {
    String source = Environment.source("coordinators", Environment.COORDINATORS, addresses);
    List<Address> parsed =
        Stream.of(addresses.split(",", -1)).map(one -> Address.parse(source, one)).toList();
    Checks.count(source, parsed.size(), 1, Routes.NODES_MAX);
    this.dialer = new Dialer(tls);
    this.direct = dialer.direct();
    this.routes = new Routes(parsed);
    this.attemptTimeout = attemptTimeout;
    parsed.forEach(this::node);
  }

  Dialer dialer() {
    return dialer;
  }

  /** Starts to connect to every node, and does not wait. */
  public void connect() {
    nodes.values().forEach(node -> node.server().connect());
  }

  /** Makes every later call fail at once, for this reason. */
  public void disable(String reason) {
    disabled = reason;
  }

  public BegunAhead ahead() {
    return ahead;
  }

  /** A call to the leader of the group; for null, to any leader. */
  public <Q extends Message, R extends Message> Call<Q, R> call(Verb<Q, R> verb, String group) {
    return new Call<>(verb, group);
  }

  /** Repeats Get until a reply is settled. */
  public GetReply get(Verb<GetRequest, GetReply> verb, String gtrid, Duration retryFor,
      Predicate<GetReply> settled) throws CallFailure {
    return get(verb, gtrid, Set.of(), retryFor, settled);
  }

  /** {@code missing} has the gids of the branches that this process's commit did not find. */
  public GetReply get(Verb<GetRequest, GetReply> verb, String gtrid, Set<String> missing,
      Duration retryFor, Predicate<GetReply> settled) throws CallFailure {
    return call(verb, Routes.groupOf(gtrid)).until(settled)
        .send(GetRequest.newBuilder().setGtrid(gtrid).addAllMissing(missing).build(), retryFor);
  }

  /**
   * One attempt at the group's last leader, for which no thread waits. After a failure,
   * {@link #call} finds the leader. The future's thread must not block.
   */
  public <Q extends Message, R extends Message> CompletableFuture<R> start(Verb<Q, R> verb,
      String group, Q request, Duration serverWait, Background background) {
    return node(routes.first(group)).start(verb, request,
        Deadlines.after(serverWait.plus(Server.PING_AFTER).plus(Server.PING_TIMEOUT)), background);
  }

  /** The node that last answered for the transaction's group. */
  public Server leaderOf(String gtrid) {
    return node(routes.first(Routes.groupOf(gtrid))).server();
  }

  /** Whether that node has answered AddBranch or AwaitJoin. */
  public boolean leaderSupportsHeldJoins(String gtrid) {
    return node(routes.first(Routes.groupOf(gtrid))).supportsHeldJoins();
  }

  /** Whether Begin would now go to the leader of the transaction's group. */
  public boolean hasTurn(String gtrid) {
    return routes.first(null).equals(routes.first(Routes.groupOf(gtrid)));
  }

  private Node node(Address address) {
    Node node = nodes.get(address);
    if (node != null) {
      return node;
    }
    for (Address known : nodes.keySet()) {
      if (!routes.knows(known)) {
        Optional.ofNullable(nodes.remove(known)).ifPresent(Node::close);
      }
    }
    return nodes.computeIfAbsent(address, key -> new Node(key, dialer, direct));
  }

  @Override
  public void close() {
    closed = true;
    nodes.values().forEach(Node::close);
  }

  /** By default it is retried after transient errors, and any reply ends it. */
  public final class Call<Q extends Message, R extends Message> {
    private final Verb<Q, R> verb;
    private final String group;
    private Predicate<CallFailure> mayRetry = CallFailure::isTransient;
    private Predicate<R> settled = reply -> true;
    private Duration serverWait = Duration.ZERO;
    private Deadline replyDeadline;

    private Call(Verb<Q, R> verb, String group) {
      this.verb = verb;
      this.group = group;
    }

    /** Asks for an outcome: retries until a reply satisfies the condition. */
    public Call<Q, R> until(Predicate<R> condition) {
      mayRetry = CallFailure::mayAskAgain;
      settled = condition;
      return this;
    }

    /** Does not retry these failures. */
    public Call<Q, R> unless(Predicate<CallFailure> isFinal) {
      mayRetry = mayRetry.and(isFinal.negate());
      return this;
    }

    /** The request lets the server wait for this long. */
    public Call<Q, R> waitingUpTo(Duration wait) {
      serverWait = wait;
      return this;
    }

    /** An attempt may wait for its reply until then, even when the time for retries has passed. */
    public Call<Q, R> answeredBy(Deadline deadline) {
      replyDeadline = deadline;
      return this;
    }

    /** Makes at least one attempt. */
    public R send(Q request, Duration retryFor) throws CallFailure {
      return sendEach(() -> request, retryFor);
    }

    /** Like {@link #send}, with a new request for each attempt. */
    public R sendEach(Supplier<Q> requests, Duration retryFor) throws CallFailure {
      if (disabled != null) {
        throw new InvalidRequestException(verb + ": " + disabled);
      }
      Deadline giveUp = Deadlines.after(retryFor);
      Backoff backoff = new Backoff(PAUSE_MAX);
      Set<Address> tried = new HashSet<>();
      for (Address address = routes.first(group);;) {
        tried.add(address);
        CallFailure failure;
        try {
          R reply = attempt(address, requests.get(),
              replyDeadline == null ? giveUp : replyDeadline);
          if (settled.test(reply)) {
            return reply;
          }
          failure = new CallFailure(verb + " at coordinator " + address
              + ": the outcome is not known yet", Status.Code.UNAVAILABLE);
        } catch (CallFailure e) {
          if (closed || verb.interruptible() && Thread.currentThread().isInterrupted()) {
            throw e;
          }
          failure = e;
          address = afterFailure(address, e, tried);
        }
        // The next node is tried immediately. After all have been tried, it backs off.
        if (tried.contains(address)) {
          tried.clear();
          if (!backoff.pause(failure.retryDelay(), giveUp, verb.interruptible())) {
            throw failure;
          }
        } else if (giveUp.isExpired()) {
          throw failure;
        }
      }
    }

    private R attempt(Address address, Q request, Deadline giveUp) throws CallFailure {
      if (closed) {
        throw new CallFailure(verb + ": the AssentClient is closed", Status.Code.CANCELLED);
      }
      long nanos = Math.min(attemptTimeout.toNanos(), giveUp.timeRemaining(NANOSECONDS));
      R reply = node(address).call(verb, request, Deadline.after(
          Math.max(nanos, ATTEMPT_MIN.toNanos()) + serverWait.toNanos(), NANOSECONDS));
      routes.answered(group, address, 0);
      if (reply instanceof BeginReply begun) {
        routes.answered(Routes.groupOf(begun.getGtrid()), address, begun.getGroups());
      } else if (reply instanceof BatchReply batch) {
        routes.answered(Routes.groupOf(batch.getGtrid()), address, batch.getGroups());
      }
      return reply;
    }

    /** Returns the node to try next, or throws the failure. */
    private Address afterFailure(Address address, CallFailure failure, Set<Address> tried)
        throws CallFailure {
      if (failure.code() == Status.Code.UNAVAILABLE && (group != null || !failure.answered())) {
        ahead.expireAll(); // They are lost with their leader.
      }
      if (!mayRetry.test(failure)) {
        throw failure;
      }
      boolean busyLeader = failure.code() == Status.Code.RESOURCE_EXHAUSTED;
      return busyLeader ? address : routes.failed(address, failure, tried);
    }
  }
}
