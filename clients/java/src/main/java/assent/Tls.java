package assent;

import java.nio.file.Path;

/**
 * PEM files, which are read when a client is created, and again for each connection that it opens.
 *
 * @param caFile the CA certificates that verify the servers
 * @param certFile the client's certificate, or null
 * @param keyFile its unencrypted PKCS #8 key, or null
 * @param serverName the name to verify in a server's certificate; null for its host name
 */
public record Tls(Path caFile, Path certFile, Path keyFile, String serverName) {
  public Tls(Path caFile, Path certFile, Path keyFile) {
    this(caFile, certFile, keyFile, null);
  }
}
