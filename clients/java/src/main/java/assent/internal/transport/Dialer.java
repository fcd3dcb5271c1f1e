package assent.internal.transport;

import static java.util.concurrent.TimeUnit.SECONDS;

import assent.InvalidRequestException;
import assent.Tls;
import assent.internal.values.Checks;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;

/** Creates gRPC channels with one TLS configuration. */
final class Dialer {
  private static final int REPLY_BYTES_MAX = 16 << 20;

  private final Tls tls;
  private final ChannelCredentials credentials;

  Dialer(Tls tls) {
    this.tls = tls;
    this.credentials = tls == null ? InsecureChannelCredentials.create() : credentials(tls);
    if (tls != null) {
      dial(new Address("localhost", 1)).shutdownNow(); // Parses the files, and connects nowhere.
    }
  }

  private static ChannelCredentials credentials(Tls tls) {
    if ((tls.certFile() == null) != (tls.keyFile() == null)) {
      throw new InvalidRequestException("only one of certFile and keyFile is set: set both, or "
          + "neither");
    }
    try {
      TlsChannelCredentials.Builder builder =
          TlsChannelCredentials.newBuilder().trustManager(Checks.pem("caFile", tls.caFile()));
      if (tls.certFile() != null) {
        builder.keyManager(Checks.pem("certFile", tls.certFile()),
            Checks.pem("keyFile", tls.keyFile()));
      }
      return builder.build();
    } catch (IOException e) {
      throw new InvalidRequestException("a TLS file can't be read: " + e);
    }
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
    } catch (RuntimeException e) { // gRPC has no public exception type for unusable credentials.
      throw new InvalidRequestException((tls == null ? "invalid address " + address
          : "invalid address or TLS files " + tls) + ": " + e.getMessage());
    }
  }

}
