package assent.internal.transport;

import java.io.IOException;
import java.net.Socket;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** TLS for direct connections, with the files and the checks that gRPC uses. */
record DirectTls(TlsFiles files, String serverName) {
  private static final String PROTOCOL = "TLSv1.3";

  /** Completes the handshake. Closing the given socket ends the connection. */
  Socket secure(Socket connected, Address address) throws IOException {
    SSLSocket socket = (SSLSocket) files.current().direct().createSocket(connected,
        serverName == null ? address.host() : serverName, address.port(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setProtocols(new String[] {PROTOCOL});
    parameters.setEndpointIdentificationAlgorithm("HTTPS"); // Checks the certificate's names.
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }
}
