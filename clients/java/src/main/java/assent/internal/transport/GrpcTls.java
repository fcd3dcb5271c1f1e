package assent.internal.transport;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;

/**
 * TLS for gRPC, which asks for an engine whenever it connects. A key manager that reads the files
 * would not suffice: a resumed TLS session does not consult it, and keeps the old certificate.
 */
final class GrpcTls extends SslContext {
  private final TlsFiles files;
  /** For the settings that do not depend on the files. */
  private final SslContext first;

  GrpcTls(TlsFiles files) {
    this.files = files;
    first = files.current().grpc();
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator) {
    return files.current().grpc().newEngine(allocator);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
    return files.current().grpc().newEngine(allocator, host, port);
  }

  @Override
  public SSLSessionContext sessionContext() {
    return files.current().grpc().sessionContext();
  }

  @Override
  public boolean isClient() {
    return true;
  }

  @Override
  public List<String> cipherSuites() {
    return first.cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // The method is abstract, and gRPC calls it.
  public io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return first.applicationProtocolNegotiator();
  }
}
