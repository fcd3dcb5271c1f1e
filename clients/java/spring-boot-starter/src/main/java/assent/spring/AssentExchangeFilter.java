package assent.spring;

import assent.InvalidRequestException;
import assent.ServiceCall;
import assent.Transaction;
import assent.internal.transaction.Unit;
import assent.internal.values.BodyDigest;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.http.client.reactive.ClientHttpRequest;
import org.springframework.http.client.reactive.ClientHttpRequestDecorator;
import org.springframework.web.reactive.function.client.ClientRequest;
import org.springframework.web.reactive.function.client.ClientResponse;
import org.springframework.web.reactive.function.client.ExchangeFilterFunction;
import org.springframework.web.reactive.function.client.ExchangeFunction;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * The {@link AssentRequestInterceptor} of a WebClient. It passes on the transaction of the thread
 * that blocks, and with safeguards also of one that only subscribes.
 */
public final class AssentExchangeFilter implements ExchangeFilterFunction {
  /** Stores the digest of a request's body. The text is empty while it is incomplete. */
  private static final class Digesting extends ClientHttpRequestDecorator {
    private final AtomicReference<String> result;

    Digesting(ClientHttpRequest request, AtomicReference<String> result) {
      super(request);
      this.result = result;
    }

    @Override
    public Mono<Void> writeWith(Publisher<? extends DataBuffer> body) {
      BodyDigest digest = new BodyDigest(new byte[0]);
      result.set("");
      Consumer<DataBuffer> add = buffer -> {
        try (DataBuffer.ByteBufferIterator parts = buffer.readableByteBuffers()) {
          parts.forEachRemaining(digest::add);
        }
      };
      Runnable end = () -> result.set(digest.text());
      return super.writeWith(body instanceof Mono<? extends DataBuffer> single
          ? single.doOnNext(add).doOnSuccess(buffer -> end.run())
          : Flux.from(body).doOnNext(add).doOnComplete(end));
    }

    @Override
    public Mono<Void> writeAndFlushWith(Publisher<? extends Publisher<? extends DataBuffer>> body) {
      result.set(UUID.randomUUID().toString()); // An event stream matches no other body.
      return super.writeAndFlushWith(body);
    }
  }

  private final Propagation propagation;

  AssentExchangeFilter(Propagation propagation) {
    this.propagation = propagation;
  }

  /**
   * The first filter sees the service name that a load balancer replaces, and the last sees the
   * final host.
   */
  WebClient.Builder addTo(WebClient.Builder builder) {
    return builder.filters(filters -> {
      filters.removeIf(one -> one == this);
      if (!filters.isEmpty()) {
        filters.add(0, this);
      }
      filters.add(this);
    });
  }

  @Override
  public Mono<ClientResponse> filter(ClientRequest request, ExchangeFunction next) {
    if (request.attribute(Propagation.CALL).orElse(null) instanceof CarriedCall begun) {
      return send(begun, request, next); // This may be a load balancer's retry.
    }
    if (!propagation.isListed(request.url().toString())
        || propagation.leavesToApplication(
            request.headers().getFirst(Transaction.HEADER) != null)) {
      return next.exchange(request);
    }
    return Mono.deferContextual(context -> {
      SubscriberTransactions.Origin origin = SubscriberTransactions.originOf(context);
      Unit unit = origin.unit();
      if (unit != null && !origin.blocks() && !propagation.safeguards().apply("A transaction has "
          + "called a listed service by a WebClient without blocking, so the call commits "
          + "separately")) {
        return next.exchange(request);
      }
      Mono<ClientResponse> response = Mono.using(
          () -> Optional.ofNullable(propagation.beginIn(unit, origin.attempt())),
          call -> call.isPresent() ? carry(call.get(), request, next) : next.exchange(request),
          call -> call.ifPresent(CarriedCall::close));
      return unit != null && Schedulers.isInNonBlockingThread() // A promotion blocks.
          ? response.subscribeOn(Schedulers.boundedElastic()) : response;
    });
  }

  private static Mono<ClientResponse> carry(CarriedCall call, ClientRequest request,
      ExchangeFunction next) {
    ClientRequest.Builder copy = ClientRequest.from(request).attribute(Propagation.CALL, call);
    String key = request.headers().getFirst(CarriedCall.KEY_HEADER);
    AtomicReference<String> digest = new AtomicReference<>();
    if (key != null) {
      copy.body((out, context) -> request.body().insert(new Digesting(out, digest), context));
    }
    call.describe(request.method().name(), request.url().toString(), key, digest::get);
    AtomicReference<Thread> receiver = new AtomicReference<>();
    return send(call, copy.build(), next).doOnNext(response -> {
      receiver.set(Thread.currentThread());
      call.noteResponse();
    }).doOnCancel(() -> {
      if (receiver.get() != Thread.currentThread()) { // Some operators cancel after their value.
        call.noteCancellation();
      }
    }).contextWrite(context -> context.put(Propagation.CALL, call));
  }

  private static Mono<ClientResponse> send(CarriedCall call, ClientRequest request,
      ExchangeFunction next) {
    return Mono.defer(() -> next.exchange(
            ClientRequest.from(request).headers(headers -> call.addHeaders(headers::set)).build()))
        .flatMap(response -> call.awaitsReply() ? collect(call, response) : Mono.just(response))
        .doOnError(call::noteError);
  }

  /** A reply with a receipt is read first, because an error in its body would lose it. */
  private static Mono<ClientResponse> collect(CarriedCall call, ClientResponse response) {
    List<String> receipts = response.headers().header(ServiceCall.RECEIPT_HEADER);
    Mono<ClientResponse> read = receipts.isEmpty() ? Mono.just(response)
        : response.bodyToFlux(DataBuffer.class).map(AssentExchangeFilter::unpooled).collectList()
            .map(parts -> response.mutate().body(consumed -> Flux.fromIterable(parts)).build());
    return read.map(whole -> {
      String id = call.noteReply(whole.statusCode().value(), receipts);
      return id == null ? whole
          : whole.mutate().headers(headers -> headers.set(ServiceCall.HEADER, id)).build();
    }).onErrorResume(InvalidRequestException.class,
        refusal -> response.releaseBody().onErrorComplete().then(Mono.error(refusal)));
  }

  private static DataBuffer unpooled(DataBuffer buffer) {
    byte[] bytes = new byte[buffer.readableByteCount()];
    buffer.read(bytes);
    DataBufferUtils.release(buffer);
    return DefaultDataBufferFactory.sharedInstance.wrap(bytes);
  }
}
