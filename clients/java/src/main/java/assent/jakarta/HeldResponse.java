package assent.jakarta;

import static java.nio.charset.StandardCharsets.UTF_8;

import assent.ServiceCall;
import assent.internal.values.Checks;
import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.ServletResponseWrapper;
import jakarta.servlet.WriteListener;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpServletResponseWrapper;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The response of a join. The container keeps its status and headers, and this class defers every
 * call that would send them.
 */
final class HeldResponse extends HttpServletResponseWrapper {
  private static final String FORMAT = "servlet response 1";

  private final int bytesMax;
  private final Map<String, List<String>> outerHeaders;
  private final ByteArrayOutputStream body = new ByteArrayOutputStream();
  private final ServletOutputStream stream = new Output();
  private PrintWriter writer;
  private boolean usesStream;
  private boolean overflowed;
  private boolean ended; // By sendError or sendRedirect.
  private String error; // The message of sendError.

  HeldResponse(HttpServletResponse response, int bytesMax) {
    super(isTomcat(response) ? opaque(response) : response);
    this.bytesMax = bytesMax;
    outerHeaders = headers();
  }

  private static boolean isTomcat(ServletResponse response) {
    return response instanceof ServletResponseWrapper wrapper ? isTomcat(wrapper.getResponse())
        : response.getClass().getName().startsWith("org.apache.catalina.");
  }

  /** After a forward, Tomcat 11 closes its own response if it finds that below the wrappers. */
  private static HttpServletResponse opaque(HttpServletResponse response) {
    return (HttpServletResponse) Proxy.newProxyInstance(HttpServletResponse.class.getClassLoader(),
        new Class<?>[] {HttpServletResponse.class}, (proxy, method, arguments) -> {
          try {
            return method.invoke(response, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        });
  }

  private Map<String, List<String>> headers() {
    Map<String, List<String>> all = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    getHeaderNames().forEach(name -> all.put(name, List.copyOf(getHeaders(name))));
    if (getContentType() != null) {
      all.put("Content-Type", List.of(getContentType()));
    }
    return all;
  }

  private void setHeaders(String name, List<String> values) {
    values.stream().limit(1).forEach(value -> setHeader(name, value));
    values.stream().skip(1).forEach(value -> addHeader(name, value));
  }

  /** After the handler. A PrintWriter hides an overflow, so it is checked again. */
  void complete() throws IOException {
    flushBuffer();
    checkSize();
    if (super.isCommitted()) {
      throw new IOException("the response was sent before the join had finished: write only to "
          + "the response that AssentFilter passes on");
    }
  }

  private void checkSize() throws IOException {
    if (overflowed) {
      throw new IOException(
          "the response exceeds " + bytesMax + " bytes: send less, or raise bodyBytesMax");
    }
  }

  /** Undoes the handler's changes. */
  void discard() {
    if (!super.isCommitted()) {
      reset();
      outerHeaders.forEach(this::setHeaders);
    }
  }

  /** Replaces the handler's response by an error of the filter. */
  void replace(int status, String message) {
    discard();
    setStatus(status);
    setContentType("application/json");
    String quoted = Checks.shown(message, 4096).replace("\\", "\\\\").replace("\"", "\\\"");
    body.writeBytes(("{\"message\":\"" + quoted + "\"}").getBytes(UTF_8));
  }

  /** The handler can't set this header. Null means that the response has none. */
  void setReceipt(String receipt) {
    if (receipt != null) {
      super.setHeader(ServiceCall.RECEIPT_HEADER, receipt);
    }
  }

  void send() throws IOException {
    if (error == null) {
      body.writeTo(super.getOutputStream());
    } else {
      super.sendError(getStatus(), error.isEmpty() ? null : error);
    }
  }

  /** Encodes the status, the body, and the headers that the handler has set. */
  String store() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeUTF(FORMAT);
    out.writeShort(getStatus());
    out.writeBoolean(error != null);
    for (Map.Entry<String, List<String>> header : headers().entrySet()) {
      if (!header.getValue().equals(outerHeaders.get(header.getKey()))) {
        for (String value : header.getValue()) {
          out.writeUTF(header.getKey());
          out.writeUTF(value);
        }
      }
    }
    out.writeUTF("");
    out.write(error == null ? body.toByteArray() : error.getBytes(UTF_8));
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }

  /** False if the text is not a result of {@link #store}. */
  boolean restore(String stored) {
    try (DataInputStream in =
        new DataInputStream(new ByteArrayInputStream(Base64.getDecoder().decode(stored)))) {
      if (!in.readUTF().equals(FORMAT)) {
        return false;
      }
      setStatus(in.readShort());
      boolean isError = in.readBoolean();
      Map<String, List<String>> headers = new HashMap<>();
      for (String name = in.readUTF(); !name.isEmpty(); name = in.readUTF()) {
        headers.computeIfAbsent(name, key -> new ArrayList<>()).add(in.readUTF());
      }
      headers.forEach(this::setHeaders);
      in.transferTo(body);
      error = isError ? body.toString(UTF_8) : null;
      return true;
    } catch (IOException | IllegalArgumentException malformed) {
      return false;
    }
  }

  @Override
  public ServletOutputStream getOutputStream() {
    if (writer != null) {
      throw new IllegalStateException("getWriter() has already been called for this response");
    }
    usesStream = true;
    return stream;
  }

  @Override
  public PrintWriter getWriter() throws IOException {
    if (usesStream) {
      throw new IllegalStateException(
          "getOutputStream() has already been called for this response");
    }
    if (writer == null) {
      setCharacterEncoding(getCharacterEncoding()); // Adds it to the content type.
      writer = new PrintWriter(new OutputStreamWriter(stream, getCharacterEncoding()));
    }
    return writer;
  }

  /** As in a container, the writer fixes the encoding. */
  @Override
  public void setCharacterEncoding(String encoding) {
    if (writer == null) {
      super.setCharacterEncoding(encoding);
    }
  }

  /** Overrides a method of Servlet 6.1. */
  public void setCharacterEncoding(Charset encoding) {
    setCharacterEncoding(encoding == null ? null : encoding.name());
  }

  @Override
  public void setHeader(String name, String value) {
    if ("Content-Type".equalsIgnoreCase(name)) {
      setContentType(value);
    } else if (!ServiceCall.RECEIPT_HEADER.equalsIgnoreCase(name)) {
      super.setHeader(name, value);
    }
  }

  @Override
  public void addHeader(String name, String value) {
    if (value != null && "Content-Type".equalsIgnoreCase(name)) {
      setContentType(value);
    } else if (!ServiceCall.RECEIPT_HEADER.equalsIgnoreCase(name)) {
      super.addHeader(name, value);
    }
  }

  @Override
  public void setContentType(String type) {
    String encoding = getCharacterEncoding();
    super.setContentType(type);
    if (writer != null) {
      super.setCharacterEncoding(encoding);
    }
  }

  @Override
  public void setStatus(int status) {
    if (!ended) {
      super.setStatus(status);
    }
  }

  @Override
  public boolean isCommitted() {
    return ended;
  }

  @Override
  public void flushBuffer() {
    if (writer != null) {
      writer.flush();
    }
  }

  @Override
  public void resetBuffer() {
    flushBuffer();
    body.reset();
  }

  @Override
  public void reset() {
    super.reset();
    resetBuffer();
    writer = null;
    usesStream = false;
    ended = false;
    error = null;
  }

  @Override
  public void sendError(int status) {
    sendError(status, null);
  }

  @Override
  public void sendError(int status, String message) {
    end(status);
    error = Objects.toString(message, "");
  }

  @Override
  public void sendRedirect(String location) {
    sendRedirect(location, SC_FOUND, true);
  }

  // The next three override methods of Servlet 6.1.

  public void sendRedirect(String location, int status) {
    sendRedirect(location, status, true);
  }

  public void sendRedirect(String location, boolean clearBuffer) {
    sendRedirect(location, SC_FOUND, clearBuffer);
  }

  public void sendRedirect(String location, int status, boolean clearBuffer) {
    end(status);
    setHeader("Location", location);
    if (clearBuffer) {
      resetBuffer();
    }
  }

  private void end(int status) {
    if (ended) {
      throw new IllegalStateException("the response already has an error or a redirect");
    }
    flushBuffer();
    setStatus(status);
    ended = true;
  }

  private final class Output extends ServletOutputStream {
    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      if (!ended) {
        overflowed |= length > bytesMax - body.size();
        checkSize();
        body.write(bytes, offset, length);
      }
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void setWriteListener(WriteListener listener) {
      throw HeldRequest.notAsync();
    }
  }
}
