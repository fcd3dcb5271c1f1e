package assent.spring;

import assent.ServiceCall;
import assent.internal.transaction.Unit;
import assent.spring.RedirectGuardInstaller.Transports;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.AbstractClientHttpRequestFactoryWrapper;
import org.springframework.http.client.ClientHttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.InterceptingClientHttpRequestFactory;
import org.springframework.http.client.SimpleClientHttpRequestFactory;

/** Follows the redirects of a request that carries a transaction, one {@link Hop} at a time. */
final class GuardedRequestFactory extends AbstractClientHttpRequestFactoryWrapper
    implements DisposableBean {
  private final Transports<ClientHttpRequestFactory> transports;
  private final ClientHttpRequestFactory inTransaction;
  private volatile ClientHttpRequestFactory direct; // Null until its first use.

  GuardedRequestFactory(Transports<ClientHttpRequestFactory> transports) {
    super(transports.usual());
    this.transports = transports;
    inTransaction = new InterceptingClientHttpRequestFactory(getDelegate(), List.of(this::send));
  }

  @Override
  protected ClientHttpRequest createRequest(URI uri, HttpMethod method,
      ClientHttpRequestFactory usual) throws IOException {
    Unit unit = InheritedTransaction.unitOfCalls(); // Only inTransaction buffers the body.
    return (unit != null && unit.outgoingCalls().areRunning() ? inTransaction : usual)
        .createRequest(uri, method);
  }

  private ClientHttpResponse send(HttpRequest request, byte[] body,
      ClientHttpRequestExecution usual) throws IOException {
    if (!(request.getAttributes().get(Propagation.CALL) instanceof CarriedCall call)
        || (direct = transports.direct().get()) == null) {
      return usual.execute(request, body);
    }
    boolean follows = transports.follows() && (request.getMethod() == HttpMethod.GET
        || !(getDelegate() instanceof SimpleClientHttpRequestFactory)); // It follows only for GET.
    Hop hop = call.firstHop(request.getMethod().name(), request.getURI().toString());
    while (true) {
      ClientHttpResponse response = sendHop(call, hop, request, body);
      int status = response.getStatusCode().value();
      String location = response.getHeaders().getFirst(HttpHeaders.LOCATION);
      if (!follows || !Hop.isRedirect(status, location)) {
        return response;
      }
      call.noteReply(status, response.getHeaders().getValuesAsList(ServiceCall.RECEIPT_HEADER));
      response.close();
      hop = hop.next(status, location);
    }
  }

  private ClientHttpResponse sendHop(CarriedCall call, Hop hop, HttpRequest first, byte[] body)
      throws IOException {
    // This factory makes the body repeatable, as for an authentication challenge.
    ClientHttpRequest request = new InterceptingClientHttpRequestFactory(direct, List.of())
        .createRequest(URI.create(hop.url()), HttpMethod.valueOf(hop.method()));
    first.getHeaders().forEach((name, values) -> {
      if (hop.keeps(name)) {
        request.getHeaders().addAll(name, values);
      }
    });
    call.addHeaders(request.getHeaders()::set, hop);
    request.getAttributes().putAll(first.getAttributes());
    if (hop.hasBody()) {
      request.getBody().write(body);
    }
    return request.execute();
  }

  @Override
  public void destroy() throws Exception {
    if (direct != getDelegate() && direct instanceof DisposableBean factory) {
      factory.destroy();
    }
    if (getDelegate() instanceof DisposableBean factory) {
      factory.destroy();
    }
  }
}
