package assent.spring;

import assent.ServiceCall;
import assent.spring.RedirectGuardInstaller.Transports;
import java.net.URI;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.HttpCookie;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.client.reactive.ClientHttpConnector;
import org.springframework.http.client.reactive.ClientHttpRequest;
import org.springframework.http.client.reactive.ClientHttpRequestDecorator;
import org.springframework.http.client.reactive.ClientHttpResponse;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The {@link GuardedRequestFactory} of a WebClient. */
final class GuardedConnector implements ClientHttpConnector {
  /** Lets WebClient write the first request again, and passes on the parts that the hop keeps. */
  private static final class Redirected extends ClientHttpRequestDecorator {
    private final CarriedCall call;
    private final Hop hop;
    private final HttpHeaders headers = new HttpHeaders();

    Redirected(ClientHttpRequest request, CarriedCall call, Hop hop) {
      super(request);
      this.call = call;
      this.hop = hop;
    }

    private void copyHeaders() {
      headers.forEach((name, values) -> {
        if (hop.keeps(name)) {
          getDelegate().getHeaders().addAll(name, values);
        }
      });
      call.addHeaders(getDelegate().getHeaders()::set, hop);
    }

    @Override
    public HttpHeaders getHeaders() {
      return headers;
    }

    @Override
    public MultiValueMap<String, HttpCookie> getCookies() {
      return hop.keeps(HttpHeaders.COOKIE) ? super.getCookies() : new LinkedMultiValueMap<>();
    }

    @Override
    public Mono<Void> writeWith(Publisher<? extends DataBuffer> body) {
      copyHeaders();
      return hop.hasBody() ? super.writeWith(body) : discard(body).then(super.setComplete());
    }

    @Override
    public Mono<Void> writeAndFlushWith(Publisher<? extends Publisher<? extends DataBuffer>> body) {
      return writeWith(Flux.from(body).concatMap(part -> part));
    }

    @Override
    public Mono<Void> setComplete() {
      copyHeaders();
      return super.setComplete();
    }
  }

  private final Transports<ClientHttpConnector> transports;

  GuardedConnector(Transports<ClientHttpConnector> transports) {
    this.transports = transports;
  }

  @Override
  public Mono<ClientHttpResponse> connect(HttpMethod method, URI uri,
      Function<? super ClientHttpRequest, Mono<Void>> writer) {
    return Mono.deferContextual(context -> {
      CarriedCall call = context.getOrDefault(Propagation.CALL, null);
      return call == null || transports.direct().get() == null
          ? transports.usual().connect(method, uri, writer)
          : send(call, call.firstHop(method.name(), uri.toString()), writer);
    });
  }

  private Mono<ClientHttpResponse> send(CarriedCall call, Hop hop,
      Function<? super ClientHttpRequest, Mono<Void>> writer) {
    return transports.direct().get().connect(HttpMethod.valueOf(hop.method()),
        URI.create(hop.url()),
        request -> writer.apply(hop.number() == 0 ? request : new Redirected(request, call, hop)))
        .flatMap(response -> {
          int status = response.getStatusCode().value();
          String location = response.getHeaders().getFirst(HttpHeaders.LOCATION);
          if (!transports.follows() || !Hop.isRedirect(status, location)) {
            return Mono.just(response);
          }
          call.noteReply(status, response.getHeaders().getValuesAsList(ServiceCall.RECEIPT_HEADER));
          return discard(response.getBody())
              .then(Mono.fromCallable(() -> hop.next(status, location)))
              .flatMap(next -> send(call, next, writer));
        });
  }

  /** A method reference would link to a superclass that Spring 6 lacks. */
  private static Mono<Void> discard(Publisher<? extends DataBuffer> body) {
    return Flux.from(body).doOnNext(buffer -> DataBufferUtils.release(buffer)).then();
  }
}
