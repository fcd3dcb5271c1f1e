package assent.internal.transport;

import assent.InvalidRequestException;
import assent.Tls;
import io.netty.handler.ssl.SslContext;
import java.util.Objects;
import javax.net.ssl.SSLSocketFactory;

/** Reads a client's TLS files for each new connection, and keeps the last set that was usable. */
final class TlsFiles {
  /** The two kinds of connection reach different TLS servers, and so share no sessions. */
  record Loaded(PemSet files, SslContext grpc, SSLSocketFactory direct) {
    Loaded(PemSet files) {
      this(files, files.newContext(), files.newContext().context().getSocketFactory());
    }
  }

  private final Tls paths;
  private Loaded loaded;
  private String problem; // The last one that was logged, until the files are usable again.

  TlsFiles(Tls paths) {
    if ((paths.certFile() == null) != (paths.keyFile() == null)) {
      throw new InvalidRequestException("only one of certFile and keyFile is set: set both, or "
          + "neither");
    }
    this.paths = paths;
    loaded = new Loaded(PemSet.read(paths));
    try {
      loaded.files.checkConsistent();
    } catch (InvalidRequestException e) { // The replacement may end before the first connection.
      warn(e, "Connections may fail until the files are replaced");
    }
  }

  boolean areThoseOf(Tls other) {
    return paths.caFile().equals(other.caFile())
        && Objects.equals(paths.certFile(), other.certFile())
        && Objects.equals(paths.keyFile(), other.keyFile());
  }

  /** It compares the contents, because a replacement may keep a file's size and time. */
  synchronized Loaded current() {
    try {
      PemSet files = PemSet.read(paths);
      if (!files.equals(loaded.files)) {
        files.checkConsistent();
        loaded = new Loaded(files);
        Background.LOG.log(System.Logger.Level.INFO, "new connections use the replaced TLS files");
      }
      problem = null;
    } catch (InvalidRequestException e) {
      warn(e, "New connections use the previous TLS files until that is corrected");
    }
    return loaded;
  }

  private void warn(InvalidRequestException error, String effect) {
    if (!error.getMessage().equals(problem)) {
      problem = error.getMessage();
      Background.LOG.log(System.Logger.Level.WARNING, problem + ". " + effect);
    }
  }
}
