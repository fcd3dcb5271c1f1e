package assent.spring;

import assent.AssentClient;
import assent.Transaction;
import assent.internal.transaction.Unit;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import org.springframework.http.HttpRequest;
import org.springframework.http.client.ClientHttpRequestExecution;
import org.springframework.http.client.ClientHttpRequestInterceptor;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.web.client.RestClient;

/**
 * Passes the thread's transaction to the services in assent.propagate-to. Other hosts do not
 * receive it: the context contains a secret, and obtaining it promotes the transaction.
 */
public final class AssentRequestInterceptor implements ClientHttpRequestInterceptor {
  private final AssentClient client;
  private final List<String> services;

  AssentRequestInterceptor(AssentClient client, List<String> services) {
    this.client = client;
    this.services = services.stream().map(one -> one.toLowerCase(Locale.ROOT)).toList();
    for (String service : this.services) {
      if (!service.matches("([a-z0-9._-]+|\\[[0-9a-f:.]+])(:[0-9]{1,5})?")) {
        throw new UnsafeSetupException("assent.propagate-to contains '" + service + "', which no "
            + "request would match.", "Use HOST or HOST:PORT.");
      }
    }
  }

  /** To a RestClient.Builder or a RestTemplate. Any interceptor makes Spring buffer requests. */
  @SuppressWarnings("removal")
  void addTo(Object http) {
    if (services.isEmpty()) {
      return;
    }
    if (http instanceof RestClient.Builder builder) {
      builder.requestInterceptor(this);
    } else {
      ((org.springframework.web.client.RestTemplate) http).getInterceptors().add(this);
    }
  }

  @Override
  public ClientHttpResponse intercept(HttpRequest request, byte[] body,
      ClientHttpRequestExecution execution) throws IOException {
    if (isListed(request.getURI())) {
      client.current().ifPresent(tx -> {
        request.getHeaders().set(Transaction.HEADER, tx.context());
        Unit.current().state().noteSingleUse();
      });
    }
    return execution.execute(request, body);
  }

  /** URI.getHost is null for a name with an underscore, which containers often have. */
  private boolean isListed(URI uri) {
    String authority = String.valueOf(uri.getRawAuthority()).toLowerCase(Locale.ROOT);
    String address = authority.substring(authority.lastIndexOf('@') + 1);
    String host = address.replaceFirst(":[0-9]*$", "");
    String defaultPort = "https".equalsIgnoreCase(uri.getScheme()) ? ":443" : ":80";
    return services.contains(host)
        || services.contains(address.equals(host) ? host + defaultPort : address);
  }
}
