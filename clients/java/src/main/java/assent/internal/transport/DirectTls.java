package assent.internal.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import assent.Tls;
import assent.internal.values.Checks;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** TLS for direct connections, with the files and the checks that gRPC uses. */
final class DirectTls {
  private static final String PROTOCOL = "TLSv1.3";
  private static final Pattern KEY = Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END");

  private final SSLSocketFactory sockets;
  private final String serverName;

  DirectTls(Tls tls) throws GeneralSecurityException, IOException {
    SSLContext context = SSLContext.getInstance(PROTOCOL);
    context.init(tls.certFile() == null ? new KeyManager[0] : identity(tls), trust(tls), null);
    sockets = context.getSocketFactory();
    serverName = tls.serverName();
  }

  /** Completes the handshake. Closing the given socket ends the connection. */
  Socket secure(Socket connected, Address address) throws IOException {
    SSLSocket socket = (SSLSocket) sockets.createSocket(connected,
        serverName == null ? address.host() : serverName, address.port(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setProtocols(new String[] {PROTOCOL});
    parameters.setEndpointIdentificationAlgorithm("HTTPS"); // Checks the certificate's names.
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  private static TrustManager[] trust(Tls tls) throws GeneralSecurityException, IOException {
    KeyStore store = emptyStore();
    for (Certificate authority : certificates("caFile", tls.caFile())) {
      store.setCertificateEntry("ca" + store.size(), authority);
    }
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory.getTrustManagers();
  }

  private static KeyManager[] identity(Tls tls) throws GeneralSecurityException, IOException {
    Certificate[] chain = certificates("certFile", tls.certFile());
    if (chain.length == 0) {
      throw new KeyStoreException("certFile has no certificate");
    }
    KeyStore store = emptyStore();
    store.setKeyEntry("client", key(tls.keyFile(), chain[0].getPublicKey().getAlgorithm()),
        new char[0], chain);
    KeyManagerFactory factory =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, new char[0]);
    return factory.getKeyManagers();
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    return store;
  }

  private static Certificate[] certificates(String name, Path file)
      throws GeneralSecurityException {
    return CertificateFactory.getInstance("X.509").generateCertificates(Checks.pem(name, file))
        .toArray(Certificate[]::new);
  }

  private static PrivateKey key(Path file, String algorithm)
      throws GeneralSecurityException, IOException {
    Matcher block = KEY.matcher(new String(Checks.pem("keyFile", file).readAllBytes(), UTF_8));
    if (!block.find()) {
      throw new InvalidKeySpecException("keyFile has no PKCS #8 key");
    }
    return KeyFactory.getInstance(algorithm)
        .generatePrivate(new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(block.group(1))));
  }
}
