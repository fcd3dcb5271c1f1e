package assent.internal.transport;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import assent.v1.Common.ErrorDetail;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/** The gRPC channel to one server. Each call is a single attempt. */
public final class Server implements AutoCloseable {
  static final Duration PING_AFTER = Duration.ofSeconds(1);
  static final Duration PING_TIMEOUT = Duration.ofMillis(1500);
  private static final Duration REDIAL_PAUSE = Duration.ofMillis(100);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

  private final String role;
  private final Address address;
  private final ManagedChannel channel;
  private volatile Deadline nextRedial = Deadlines.after(Duration.ZERO);
  /** The last wait for a connection has timed out. */
  private volatile boolean stalled;

  Server(String role, Address address, Dialer dialer) {
    this.role = role;
    this.address = address;
    this.channel = dialer.dial(address);
  }

  Address address() {
    return address;
  }

  /** Starts to connect, and does not wait. */
  void connect() {
    channel.getState(true);
  }

  String describe(Verb<?, ?> verb) {
    return verb + " at " + role + " " + address;
  }

  <Q extends Message, R extends Message> io.grpc.ClientCall<Q, R> newCall(
      Verb<Q, R> verb, Deadline deadline) {
    // gRPC's own pause between connection attempts grows to two minutes.
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE && nextRedial.isExpired()) {
      nextRedial = Deadlines.after(REDIAL_PAUSE);
      channel.resetConnectBackoff();
    }
    return ClientInterceptors.intercept(channel, verb.interceptors())
        .newCall(verb.method(), CallOptions.DEFAULT.withDeadline(deadline));
  }

  /**
   * Waits until a connection is made or has failed. A call that timed out while gRPC was still
   * connecting would be ambiguous.
   */
  void awaitConnection(Verb<?, ?> verb, Deadline deadline) throws CallFailure {
    Deadline until = Deadlines.after(CONNECT_TIMEOUT).minimum(deadline);
    while (true) {
      ConnectivityState state = channel.getState(true);
      if (state != ConnectivityState.IDLE && state != ConnectivityState.CONNECTING) {
        stalled = false;
        return;
      }
      if (stalled || until.isExpired()) {
        if (!stalled || nextRedial.isExpired()) {
          nextRedial = Deadlines.after(CONNECT_TIMEOUT);
          channel.enterIdle();
          channel.getState(true); // Starts a new attempt.
        }
        stalled = true;
        throw new CallFailure(describe(verb) + ": no connection within the timeout",
            Status.Code.UNAVAILABLE, ErrorDetail.getDefaultInstance(), true);
      }
      CountDownLatch changed = new CountDownLatch(1);
      channel.notifyWhenStateChanged(state, changed::countDown);
      try {
        changed.await(until.timeRemaining(NANOSECONDS), NANOSECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new CallFailure(describe(verb) + ": interrupted", Status.Code.CANCELLED);
      }
    }
  }

  /** Fails early if the server stops answering pings. The thread's interrupt status is kept. */
  <Q extends Message, R extends Message> R call(Verb<Q, R> verb, Q request, Deadline deadline)
      throws CallFailure {
    Future<R> reply = ClientCalls.futureUnaryCall(newCall(verb, deadline), request);
    Future<Empty> ping = null;
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return reply.get((ping == null ? PING_AFTER : PING_TIMEOUT).toNanos(), NANOSECONDS);
        } catch (ExecutionException e) {
          throw CallFailure.of(describe(verb), e.getCause());
        } catch (InterruptedException e) {
          interrupted = true;
          if (verb.interruptible()) {
            throw new CallFailure(describe(verb) + ": interrupted", Status.Code.CANCELLED);
          }
        } catch (TimeoutException e) {
          if (ping != null && !ping.isDone()) {
            channel.enterIdle(); // Later calls get a new connection.
            throw new CallFailure(describe(verb) + ": the server did not answer a ping",
                Status.Code.UNAVAILABLE);
          }
          ping = ClientCalls.futureUnaryCall(newCall(Verb.PING, deadline),
              Empty.getDefaultInstance());
        }
      }
    } finally {
      reply.cancel(true);
      if (ping != null) {
        ping.cancel(true);
      }
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** The future completes on a thread of gRPC, which must not block. */
  <Q extends Message, R extends Message> CompletableFuture<R> start(Verb<Q, R> verb, Q request,
      Deadline deadline) {
    CompletableFuture<R> reply = new CompletableFuture<>();
    ClientCalls.asyncUnaryCall(newCall(verb, deadline), request, new StreamObserver<>() {
      @Override
      public void onNext(R value) {
        reply.complete(value);
      }

      @Override
      public void onError(Throwable error) {
        reply.completeExceptionally(CallFailure.of(describe(verb), error));
      }

      @Override
      public void onCompleted() {
        reply.cancel(false); // Only if no reply has arrived.
      }
    });
    return reply;
  }

  /** Passes each message of a stream to the consumer, in the calling thread. */
  public <Q extends Message, R extends Message> void stream(Verb<Q, R> verb, Q request,
      Deadline deadline, Consumer<R> consumer) throws CallFailure {
    io.grpc.ClientCall<Q, R> call = newCall(verb, deadline);
    try {
      Iterator<R> parts = ClientCalls.blockingServerStreamingCall(call, request);
      while (hasNext(verb, parts)) {
        consumer.accept(parts.next());
      }
    } finally {
      call.cancel("the consumer has ended", null);
    }
  }

  private boolean hasNext(Verb<?, ?> verb, Iterator<?> parts) throws CallFailure {
    try {
      return parts.hasNext();
    } catch (StatusRuntimeException e) {
      throw CallFailure.of(describe(verb), e);
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
