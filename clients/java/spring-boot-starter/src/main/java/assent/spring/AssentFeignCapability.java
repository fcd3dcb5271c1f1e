package assent.spring;

import assent.ServiceCall;
import assent.Transaction;
import assent.internal.values.BodyDigest;
import assent.internal.values.HostList;
import feign.Capability;
import feign.Client;
import feign.Request;
import feign.Response;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** The {@link AssentRequestInterceptor} of a Feign client. It runs before the load balancer. */
public final class AssentFeignCapability implements Capability {
  /** The options of a request that carries a transaction. */
  private static final class WithoutRedirects extends Request.Options {
    WithoutRedirects(Request.Options options) {
      super(options.connectTimeout(), options.connectTimeoutUnit(), options.readTimeout(),
          options.readTimeoutUnit(), false);
    }
  }

  private final Propagation propagation;

  AssentFeignCapability(Propagation propagation) {
    this.propagation = propagation;
  }

  /** A builder may have this capability twice. The outer one then does the work. */
  @Override
  public Client enrich(Client client) {
    return !propagation.isEnabled() ? client : (request, options) -> {
      boolean unchanged = options instanceof WithoutRedirects || propagation.leavesToApplication(
          request.headers().keySet().stream().anyMatch(Transaction.HEADER::equalsIgnoreCase));
      try (CarriedCall call = unchanged ? null : propagation.begin(request.url())) {
        if (call == null) {
          return client.execute(request, options);
        }
        call.describe(request.httpMethod().name(), request.url(),
            first(request.headers(), CarriedCall.KEY_HEADER),
            () -> new BodyDigest(Objects.requireNonNullElse(request.body(), new byte[0])).text());
        try {
          return carry(call, client, request, options);
        } catch (IOException | RuntimeException e) {
          call.noteError(e);
          throw e;
        }
      }
    };
  }

  private static Response carry(CarriedCall call, Client client, Request request,
      Request.Options options) throws IOException {
    Hop hop = call.firstHop(request.httpMethod().name(), request.url());
    while (true) {
      Response reply = client.execute(copy(request, call, hop), new WithoutRedirects(options));
      Response response = call.awaitsReply() ? collect(call, reply) : reply;
      String location = first(response.headers(), "location");
      if (!options.isFollowRedirects() || !Hop.isRedirect(response.status(), location)) {
        return response;
      }
      response.close();
      hop = hop.next(response.status(), forBalancer(location, hop.url(), response.request().url()));
    }
  }

  /** The header's first value, or null. */
  private static String first(Map<String, Collection<String>> headers, String name) {
    return headers.entrySet().stream().filter(header -> header.getKey().equalsIgnoreCase(name))
        .flatMap(header -> header.getValue().stream()).findFirst().orElse(null);
  }

  /** A reply with a receipt is read first, because an error in its body would lose it. */
  private static Response collect(CarriedCall call, Response response) throws IOException {
    Map<String, Collection<String>> headers = new HashMap<>(response.headers());
    Collection<String> receipts = headers.getOrDefault(ServiceCall.RECEIPT_HEADER, List.of());
    Response.Builder copy = response.toBuilder();
    try {
      if (!receipts.isEmpty() && response.body() != null) {
        copy.body(response.body().asInputStream().readAllBytes());
        response.close();
      }
      String id = call.noteReply(response.status(), receipts);
      if (id != null) {
        headers.put(ServiceCall.HEADER, List.of(id));
      }
      return copy.headers(headers).build();
    } catch (IOException | RuntimeException e) {
      response.close();
      throw e;
    }
  }

  /** A balancer does not know an instance's own address, so it is replaced by the service's. */
  private static String forBalancer(String location, String requested, String answered) {
    return HostList.haveSameAddress(location, answered)
        && !HostList.haveSameAddress(requested, answered)
        ? location.replaceFirst("^[^/]*//[^/?#]*/?", "/") : location;
  }

  private static Request copy(Request request, CarriedCall call, Hop hop) {
    Map<String, Collection<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    headers.putAll(request.headers());
    headers.keySet().removeIf(name -> !hop.keeps(name));
    call.addHeaders((name, value) -> headers.put(name, List.of(value)), hop);
    return Request.create(Request.HttpMethod.valueOf(hop.method()), hop.url(), headers,
        hop.hasBody() ? request.body() : null, request.charset(), request.requestTemplate());
  }
}
