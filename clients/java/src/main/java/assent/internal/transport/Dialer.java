package assent.internal.transport;

import static java.util.concurrent.TimeUnit.SECONDS;

import assent.InvalidRequestException;
import assent.Tls;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.netty.NettySslContextChannelCredentials;

/** Creates gRPC channels with one TLS configuration. */
final class Dialer {
  private static final int REPLY_BYTES_MAX = 16 << 20;

  private final Tls tls;
  private final TlsFiles files; // Null for plaintext.
  private final ChannelCredentials credentials;

  Dialer(Tls tls) {
    this(tls, tls == null ? null : new TlsFiles(tls));
  }

  private Dialer(Tls tls, TlsFiles files) {
    this.tls = tls;
    this.files = files;
    credentials = tls == null ? InsecureChannelCredentials.create()
        : NettySslContextChannelCredentials.create(new GrpcTls(files));
    if (tls != null) {
      dial(new Address("localhost", 1)).shutdownNow(); // Checks the name, and connects nowhere.
    }
  }

  /** For other servers. If it has the same files, a problem with those is still logged once. */
  Dialer with(Tls other) {
    return files != null && other != null && files.areThoseOf(other) ? new Dialer(other, files)
        : new Dialer(other);
  }

  DirectDialer direct() {
    return new DirectDialer(tls == null ? null : new DirectTls(files, tls.serverName()));
  }

  ManagedChannel dial(Address address) {
    try {
      // Only this library knows which calls are safe to retry.
      ManagedChannelBuilder<?> builder =
          Grpc.newChannelBuilderForAddress(address.host(), address.port(), credentials)
              .disableRetry().directExecutor().maxInboundMessageSize(REPLY_BYTES_MAX)
              .keepAliveTime(10, SECONDS).keepAliveTimeout(10, SECONDS);
      String name = tls == null ? null : tls.serverName();
      return (name == null ? builder : builder.overrideAuthority(name)).build();
    } catch (RuntimeException e) { // gRPC has no public exception type for these.
      throw new InvalidRequestException((tls == null ? "invalid address " + address
          : "invalid address or server name " + tls) + ": " + e.getMessage());
    }
  }
}
