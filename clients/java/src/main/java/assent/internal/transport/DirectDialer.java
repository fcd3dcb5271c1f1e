package assent.internal.transport;

import assent.v1.Direct.DirectOffer;
import java.io.IOException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.time.Duration;

/** Opens direct connections with one TLS configuration. */
final class DirectDialer {
  private final DirectTls tls; // Null for plaintext.

  DirectDialer(DirectTls tls) {
    this.tls = tls;
  }

  /** Whether a socket reaches the server as gRPC does. */
  boolean reaches(Address address) {
    ProxySelector proxies = ProxySelector.getDefault();
    return proxies == null || proxies.select(URI.create("https://" + address)).stream()
        .allMatch(proxy -> proxy.type() == Proxy.Type.DIRECT);
  }

  DirectConnection open(Address address, DirectOffer offer, Duration timeout) throws IOException {
    DirectConnection connection = new DirectConnection();
    try {
      connection.open(address, tls, offer, timeout);
      return connection;
    } catch (IOException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }
}
