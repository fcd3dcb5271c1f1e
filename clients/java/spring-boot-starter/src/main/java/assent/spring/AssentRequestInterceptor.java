package assent.spring;

import assent.ServiceCall;
import assent.internal.values.BodyDigest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpRequest;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.http.client.support.HttpRequestWrapper;
import org.springframework.web.client.RestClient;

/**
 * Passes the thread's transaction to the services in assent.propagate-to. Other hosts do not
 * receive it: the context contains a secret, and obtaining it promotes the transaction.
 */
public final class AssentRequestInterceptor implements ClientHttpRequestInterceptor {
  /** A copy, because an earlier interceptor may send the original again. */
  private static final class CarryingRequest extends HttpRequestWrapper {
    private final HttpHeaders headers = new HttpHeaders();
    private final Map<String, Object> attributes;

    CarryingRequest(HttpRequest request, CarriedCall call) {
      super(request);
      request.getHeaders().forEach(headers::addAll);
      call.addHeaders(headers::set);
      attributes = new HashMap<>(request.getAttributes());
      attributes.put(Propagation.CALL, call);
    }

    @Override
    public HttpHeaders getHeaders() {
      return headers;
    }

    @Override
    public Map<String, Object> getAttributes() {
      return attributes;
    }
  }

  /** A reply with its own headers. If it has a receipt, its body has been read. */
  private record CollectedResponse(ClientHttpResponse response, HttpHeaders headers,
      InputStream body) implements ClientHttpResponse {
    @Override
    public HttpStatusCode getStatusCode() throws IOException {
      return response.getStatusCode();
    }

    @Override
    public String getStatusText() throws IOException {
      return response.getStatusText();
    }

    @Override
    public HttpHeaders getHeaders() {
      return headers;
    }

    @Override
    public InputStream getBody() throws IOException {
      return body == null ? response.getBody() : body;
    }

    @Override
    public void close() {
      response.close();
    }
  }

  private final Propagation propagation;

  AssentRequestInterceptor(Propagation propagation) {
    this.propagation = propagation;
  }

  /** To a RestClient.Builder or a RestTemplate. Any interceptor makes Spring buffer requests. */
  @SuppressWarnings("removal")
  void addTo(Object http) {
    if (!propagation.isEnabled()) {
      return;
    }
    if (http instanceof RestClient.Builder builder) {
      builder.requestInterceptors(this::surround);
    } else {
      surround(((org.springframework.web.client.RestTemplate) http).getInterceptors());
    }
  }

  /**
   * The first interceptor sees the service name that a load balancer replaces, and the last sees
   * the final host.
   */
  private void surround(List<ClientHttpRequestInterceptor> interceptors) {
    interceptors.removeIf(one -> one == this);
    if (!interceptors.isEmpty()) {
      interceptors.add(0, this);
    }
    interceptors.add(this);
  }

  @Override
  public ClientHttpResponse intercept(HttpRequest request, byte[] body,
      ClientHttpRequestExecution execution) throws IOException {
    if (request.getAttributes().get(Propagation.CALL) instanceof CarriedCall begun) {
      return send(begun, request, body, execution); // This may be a load balancer's retry.
    }
    try (CarriedCall call = propagation.begin(request.getURI().toString())) {
      if (call == null) {
        return execution.execute(request, body);
      }
      call.describe(request.getMethod().name(), request.getURI().toString(),
          request.getHeaders().getFirst(CarriedCall.KEY_HEADER), () -> new BodyDigest(body).text());
      ClientHttpResponse response = send(call, request, body, execution);
      call.noteResponse();
      return response;
    }
  }

  private static ClientHttpResponse send(CarriedCall call, HttpRequest request, byte[] body,
      ClientHttpRequestExecution execution) throws IOException {
    ClientHttpResponse response = null;
    try {
      response = execution.execute(new CarryingRequest(request, call), body);
      return call.awaitsReply() ? collect(call, response) : response;
    } catch (IOException | RuntimeException e) {
      call.noteError(e);
      if (response != null) {
        response.close();
      }
      throw e;
    }
  }

  private static ClientHttpResponse collect(CarriedCall call, ClientHttpResponse response)
      throws IOException {
    int status = response.getStatusCode().value();
    HttpHeaders headers = new HttpHeaders();
    response.getHeaders().forEach(headers::addAll);
    List<String> receipts = headers.getValuesAsList(ServiceCall.RECEIPT_HEADER);
    // Some transports refuse to open the empty body of a failure.
    InputStream body = receipts.isEmpty() || status >= 400 && headers.getContentLength() == 0 ? null
        : new ByteArrayInputStream(response.getBody().readAllBytes());
    String id = call.noteReply(status, receipts);
    if (id != null) {
      headers.set(ServiceCall.HEADER, id);
    }
    return new CollectedResponse(response, headers, body);
  }
}
