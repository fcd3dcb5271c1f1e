package assent.spring;

import assent.ServiceCall;
import assent.Transaction;
import assent.internal.values.HostList;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Set;

/**
 * One request of a call that is redirected. HTTP libraries would copy the context to any host, so
 * the starter follows the redirects of such a call itself, by the rules of RFC 9110.
 *
 * @param first the URL of the first request, which may name an instance of a listed service
 */
record Hop(HostList hosts, String first, String url, String method, boolean hasBody, int number) {
  private static final int REDIRECTS_MAX = 20;
  private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);
  private static final Set<String> OF_ONE_HOST = Set.of("authorization", "cookie", "host");

  Hop(HostList hosts, String url, String method) {
    this(hosts, url, url, method, true, 0);
  }

  static boolean isRedirect(int status, String location) {
    return location != null && REDIRECTS.contains(status);
  }

  /** The request that follows a redirect. */
  Hop next(int status, String location) throws IOException {
    if (number == REDIRECTS_MAX) {
      throw new IOException("the request was redirected more than " + REDIRECTS_MAX + " times");
    }
    boolean becomesGet = status == 303 ? !method.equals("HEAD")
        : status < 303 && method.equals("POST");
    return new Hop(hosts, first, resolve(location), becomesGet ? "GET" : method,
        hasBody && !becomesGet, number + 1);
  }

  private String resolve(String location) throws IOException {
    try {
      URI base = new URI(url);
      // URI.resolve mishandles a base without a path, and a reference that is only a query.
      base = base.getRawPath().isEmpty() ? base.resolve("/") : base;
      URI target =
          base.resolve(new URI(location.startsWith("?") ? base.getRawPath() + location : location));
      if ("https".equalsIgnoreCase(target.getScheme()) || "http".equalsIgnoreCase(
          target.getScheme()) && !"https".equalsIgnoreCase(base.getScheme())) {
        return target.toString();
      }
      throw new IOException("a redirect from " + base.getScheme() + " to " + target.getScheme()
          + " is not followed in a transaction");
    } catch (URISyntaxException e) {
      throw new IOException("a redirect has an invalid location", e);
    }
  }

  boolean carriesTransaction() {
    return HostList.haveSameAddress(first, url) || hosts.contains(url);
  }

  /** Whether this request repeats that header of the first one. */
  boolean keeps(String header) {
    String name = header.toLowerCase(Locale.ROOT);
    if (name.equals(Transaction.HEADER) || name.equals(ServiceCall.HEADER)) {
      return carriesTransaction();
    }
    if (OF_ONE_HOST.contains(name)) {
      return HostList.haveSameAddress(first, url);
    }
    return hasBody || !name.startsWith("content-") && !name.equals("transfer-encoding");
  }
}
