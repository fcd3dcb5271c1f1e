package assent.jakarta;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import assent.internal.transport.Background;
import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.Part;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UnsupportedEncodingException;
import java.net.URLDecoder;
import java.nio.charset.Charset;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Enumeration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** A request with an idempotency key. Its body is read before the join, for the fingerprint. */
final class KeyedRequest extends HeldRequest {
  private byte[] body = {};
  private Collection<Part> parts = List.of();
  private String encoding; // Some containers ignore the setter once the body has been read.
  private ServletInputStream stream; // Null if the container has parsed the body into parts.
  private BufferedReader reader;
  private Map<String, String[]> parameters;

  KeyedRequest(HttpServletRequest request) {
    super(request);
  }

  /** False if the body is too large. */
  boolean readBody(int bytesMax) throws IOException {
    if (hasType("multipart/")) {
      try {
        parts = getParts();
        return true;
      } catch (IllegalStateException | ServletException e) {
        // The servlet parses the body itself, or will receive the same error.
        Background.LOG.log(System.Logger.Level.DEBUG, "the container has parsed no parts", e);
      }
    }
    body = super.getInputStream().readNBytes(bytesMax + 1);
    stream = new Input(body);
    return body.length <= bytesMax;
  }

  private boolean hasType(String prefix) {
    return Objects.toString(getContentType(), "").toLowerCase(Locale.ROOT).startsWith(prefix);
  }

  private boolean isForm() {
    return hasType("application/x-www-form-urlencoded");
  }

  /** It includes the container's parameters, because an earlier filter may have parsed a form. */
  String fingerprint() throws IOException, ServletException {
    if (body.length < getContentLengthLong() && stream != null && !isForm()) {
      throw new ServletException(
          "an earlier filter has consumed the request body: put AssentFilter before it");
    }
    MessageDigest digest;
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError(e);
    }
    add(digest, getMethod(), getRequestURI(), getQueryString());
    new TreeMap<>(super.getParameterMap()).forEach((name, values) -> {
      add(digest, name);
      add(digest, values);
    });
    for (Part part : parts) {
      add(digest, part.getName(), part.getSubmittedFileName(), Long.toString(part.getSize()));
      try (InputStream content = new DigestInputStream(part.getInputStream(), digest)) {
        content.transferTo(OutputStream.nullOutputStream());
      }
    }
    return HexFormat.of().formatHex(digest.digest(body));
  }

  private static void add(MessageDigest digest, String... texts) {
    for (String text : texts) {
      digest.update((text == null ? "-" : text.length() + ":" + text).getBytes(UTF_8));
    }
    digest.update((byte) ';');
  }

  private Charset charsetOr(Charset fallback) {
    return getCharacterEncoding() == null ? fallback : Charset.forName(getCharacterEncoding());
  }

  /** The default is ISO-8859-1 in Tomcat and UTF-8 in Jetty, and no API reveals which applies. */
  private Charset defaultFormCharset() {
    byte[] bytes = URLDecoder.decode(new String(body, ISO_8859_1), ISO_8859_1).getBytes(ISO_8859_1);
    return Arrays.equals(bytes, new String(bytes, UTF_8).getBytes(UTF_8)) ? UTF_8 : ISO_8859_1;
  }

  @Override
  public String getCharacterEncoding() {
    return encoding == null ? super.getCharacterEncoding() : encoding;
  }

  @Override
  public void setCharacterEncoding(String name) throws UnsupportedEncodingException {
    try {
      setCharacterEncoding(Charset.forName(name));
    } catch (IllegalArgumentException e) {
      throw new UnsupportedEncodingException(name);
    }
  }

  /** Overrides a method of Servlet 6.1. */
  public void setCharacterEncoding(Charset charset) {
    if (stream == null && !charset.equals(charsetOr(null))) {
      throw new IllegalStateException("the parts of a request with an Idempotency-Key are already "
          + "decoded: set the encoding before AssentFilter, or in the servlet context");
    }
    encoding = charset.name();
  }

  @Override
  public ServletInputStream getInputStream() {
    if (stream == null) {
      throw new IllegalStateException("the body of a request with an Idempotency-Key is already "
          + "parsed: use getParts(), or remove the servlet's multipart configuration");
    }
    return stream;
  }

  @Override
  public BufferedReader getReader() {
    if (reader == null) {
      reader = new BufferedReader(new InputStreamReader(getInputStream(), charsetOr(ISO_8859_1)));
    }
    return reader;
  }

  /** A forward or include may add parameters. */
  @Override
  public void setRequest(ServletRequest request) {
    super.setRequest(request);
    parameters = null;
  }

  /** The container no longer parses a form once its body has been read. */
  @Override
  public Map<String, String[]> getParameterMap() {
    if (!isForm() || !getMethod().equals("POST")) {
      return super.getParameterMap();
    }
    if (parameters == null) {
      Map<String, List<String>> lists = new LinkedHashMap<>();
      super.getParameterMap()
          .forEach((name, values) -> lists.put(name, new ArrayList<>(List.of(values))));
      Charset charset = charsetOr(defaultFormCharset());
      for (String field : new String(body, charset).split("&")) {
        String[] pair = field.split("=", 2);
        if (!field.isEmpty()) {
          lists.computeIfAbsent(URLDecoder.decode(pair[0], charset), name -> new ArrayList<>())
              .add(pair.length == 1 ? "" : URLDecoder.decode(pair[1], charset));
        }
      }
      parameters = new LinkedHashMap<>();
      lists.forEach((name, values) -> parameters.put(name, values.toArray(String[]::new)));
    }
    return Collections.unmodifiableMap(parameters);
  }

  @Override
  public String getParameter(String name) {
    String[] values = getParameterValues(name);
    return values == null ? null : values[0];
  }

  @Override
  public String[] getParameterValues(String name) {
    return getParameterMap().get(name);
  }

  @Override
  public Enumeration<String> getParameterNames() {
    return Collections.enumeration(getParameterMap().keySet());
  }

  private static final class Input extends ServletInputStream {
    private final ByteArrayInputStream bytes;

    Input(byte[] body) {
      bytes = new ByteArrayInputStream(body);
    }

    @Override
    public int read() {
      return bytes.read();
    }

    @Override
    public int read(byte[] buffer, int offset, int length) {
      return bytes.read(buffer, offset, length);
    }

    @Override
    public int available() {
      return bytes.available();
    }

    @Override
    public boolean isFinished() {
      return available() == 0;
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void setReadListener(ReadListener listener) {
      throw notAsync();
    }
  }
}
