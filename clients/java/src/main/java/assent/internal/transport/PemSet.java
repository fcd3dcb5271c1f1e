package assent.internal.transport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import assent.InvalidRequestException;
import assent.Tls;
import assent.internal.values.Checks;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;

/** The contents of a client's TLS files at one time. The certificate and the key may be null. */
record PemSet(File authorities, File certificate, File key) {
  record File(String option, Path path, String text) {
    static File read(String option, Path path) {
      return new File(option, path, new String(Checks.pem(option, path), ISO_8859_1));
    }

    InputStream stream() {
      return new ByteArrayInputStream(text.getBytes(ISO_8859_1));
    }

    /** The parser would skip a block that has no end. */
    void checkComplete() {
      if (text.lastIndexOf("-----BEGIN ") > text.lastIndexOf("-----END ")) {
        throw new InvalidRequestException(this + " is incomplete");
      }
    }

    <T> T parse(Parser<T> parser) {
      try {
        return parser.parse(stream());
      } catch (GeneralSecurityException | IOException | RuntimeException | StackOverflowError e) {
        // Netty's patterns overflow the stack on thousands of empty lines.
        throw new InvalidRequestException(this + " is invalid: " + e);
      }
    }

    /** Without the text, which may be a key. */
    @Override
    public String toString() {
      return option + " '" + path + "'";
    }
  }

  private interface Parser<T> {
    T parse(InputStream pem) throws GeneralSecurityException, IOException;
  }

  /** Netty offers its parsers to subclasses. */
  private abstract static class Netty extends SslContext {
    static X509Certificate[] certificates(File file) {
      return file.parse(pem -> toX509Certificates(pem));
    }

    static PrivateKey key(File file) {
      return file.parse(pem -> toPrivateKey(pem, null));
    }
  }

  static PemSet read(Tls tls) {
    File authorities = File.read("caFile", tls.caFile());
    return tls.certFile() == null ? new PemSet(authorities, null, null) : new PemSet(authorities,
        File.read("certFile", tls.certFile()), File.read("keyFile", tls.keyFile()));
  }

  /** A new context, and so one without TLS sessions to resume. */
  JdkSslContext newContext() {
    SslContextBuilder builder =
        SslContextBuilder.forClient().trustManager(Netty.certificates(authorities));
    if (certificate != null) {
      builder.keyManager(Netty.key(key), Netty.certificates(certificate));
    }
    try {
      return (JdkSslContext) GrpcSslContexts.configure(builder, SslProvider.JDK).build();
    } catch (IOException | RuntimeException e) {
      throw new InvalidRequestException(
          (certificate == null ? authorities : certificate) + " can't be used: " + e);
    }
  }

  /** Throws if the files appear to be partly replaced. */
  void checkConsistent() {
    authorities.checkComplete();
    if (certificate != null) {
      certificate.checkComplete();
      if (!belongsTo(Netty.key(key), Netty.certificates(certificate)[0])) {
        throw new InvalidRequestException(key + " is not the key of " + certificate);
      }
    }
  }

  private static boolean belongsTo(PrivateKey key, X509Certificate certificate) {
    try {
      Signature signature = Signature.getInstance(
          "SHA256with" + (key.getAlgorithm().equals("EC") ? "ECDSA" : key.getAlgorithm()));
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      return signature.verify(signed);
    } catch (GeneralSecurityException otherKind) {
      return false;
    }
  }
}
