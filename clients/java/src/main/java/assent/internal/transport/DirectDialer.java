package assent.internal.transport;

import assent.Tls;
import assent.v1.Direct.DirectOffer;
import java.io.IOException;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.Duration;

/** Opens direct connections with one TLS configuration, which gRPC has accepted. */
final class DirectDialer {
  private final DirectTls tls; // Null for plaintext, and if it is unusable.
  private final boolean usable;

  DirectDialer(Tls files) {
    tls = files == null ? null : load(files);
    usable = files == null || tls != null;
  }

  private static DirectTls load(Tls files) {
    try {
      return new DirectTls(files);
    } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
      Background.LOG.log(System.Logger.Level.INFO,
          "all calls use gRPC, because direct connections can't use the TLS files: " + e);
      return null;
    }
  }

  /** Whether a socket reaches the server as gRPC does. */
  boolean reaches(Address address) {
    ProxySelector proxies = ProxySelector.getDefault();
    return usable && (proxies == null || proxies.select(URI.create("https://" + address)).stream()
        .allMatch(proxy -> proxy.type() == Proxy.Type.DIRECT));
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
