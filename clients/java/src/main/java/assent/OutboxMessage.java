package assent;

import static java.nio.charset.StandardCharsets.UTF_8;

import assent.internal.values.Checks;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** A message to publish. Immutable: each method with a parameter returns a copy. */
public final class OutboxMessage implements Cloneable {
  /** Converts a payload to JSON, as Jackson's {@code writeValueAsString} and Gson's toJson do. */
  @FunctionalInterface
  public interface JsonEncoder {
    String encode(Object payload) throws Exception;
  }

  private static final Pattern HEADER_NAME = Pattern.compile("[A-Za-z0-9_.-]{1,64}");
  private static final Pattern RESERVED_HEADER = Pattern.compile("(?i)(webhook|assent)-.*|host"
      + "|content-length|transfer-encoding|connection|expect|authorization");
  private static final Pattern CONTENT_TYPE = Pattern.compile("[ -~]{1,255}");

  private final String destination;
  private final Object payload;
  private String contentType;
  private String key;
  private String route;
  private Map<String, String> headers = Map.of();

  private OutboxMessage(String destination, Object payload, String contentType) {
    this.destination = Checks.text("the destination", destination, 1, 64);
    this.payload = payload;
    this.contentType = contentType;
  }

  /**
   * A message for a destination of the agent's configuration. A byte[] or ByteBuffer is sent
   * unchanged, text as UTF-8, and any other payload as JSON.
   */
  public static OutboxMessage of(String destination, Object payload) {
    if (payload == null) {
      throw new InvalidRequestException("the payload is null: pass an empty string for a message "
          + "without one, or use OutboxMessage.tombstone");
    } else if (payload instanceof OutboxMessage) {
      throw new InvalidRequestException("the payload for '" + destination + "' is itself an "
          + "OutboxMessage, which has its own destination: publish that message");
    } else if (payload instanceof byte[] bytes) {
      return of(destination, ByteBuffer.wrap(bytes));
    } else if (payload instanceof ByteBuffer buffer) {
      byte[] copy = new byte[buffer.remaining()];
      buffer.duplicate().get(copy);
      return new OutboxMessage(destination, copy, "application/octet-stream");
    } else if (payload instanceof CharSequence text) {
      return new OutboxMessage(destination,
          Checks.unicode("the payload", text.toString()).getBytes(UTF_8),
          "text/plain; charset=utf-8");
    }
    return new OutboxMessage(destination, payload, "application/json");
  }

  /** A Kafka record without a value, which deletes its key from a compacted topic. */
  public static OutboxMessage tombstone(String destination, String key) {
    return new OutboxMessage(destination, null, null).key(key);
  }

  private OutboxMessage with(Consumer<OutboxMessage> change) {
    try {
      OutboxMessage copy = (OutboxMessage) clone();
      change.accept(copy);
      return copy;
    } catch (CloneNotSupportedException e) {
      throw new AssertionError(e);
    }
  }

  public String destination() {
    return destination;
  }

  /** A byte[] for bytes and text, the object for JSON, or null for a tombstone. */
  public Object payload() {
    return payload instanceof byte[] bytes ? bytes.clone() : payload;
  }

  /** Messages with the same destination and key are delivered in order. At most 255 bytes. */
  public OutboxMessage key(String value) {
    return with(copy -> copy.key = Checks.text("the key", value, 0, 255));
  }

  /** Null if the message is unordered. */
  public String key() {
    return key;
  }

  /** The Kafka topic or RabbitMQ routing key. The destination's {@code routes} must allow it. */
  public OutboxMessage route(String value) {
    Checks.text("the route", oneLine("the route", value), 1, 255);
    return with(copy -> copy.route = value);
  }

  /** Null for the destination's default. */
  public String route() {
    return route;
  }

  /** Replaces the default content type of the payload. */
  public OutboxMessage contentType(String value) {
    if (!CONTENT_TYPE.matcher(Checks.present("the content type", value)).matches()) {
      throw new InvalidRequestException("the content type '" + Checks.shown(value, 40)
          + "' is invalid: use 1 to 255 printable ASCII characters");
    }
    return with(copy -> copy.contentType = value);
  }

  /** Null for a tombstone, unless it was set. */
  public String contentType() {
    return contentType;
  }

  /** Adds or replaces a header. The header content-type sets {@link #contentType(String)}. */
  public OutboxMessage header(String name, String value) {
    if (!HEADER_NAME.matcher(Checks.present("the name of a header", name)).matches()) {
      throw new InvalidRequestException("the header name '" + Checks.shown(name, 70)
          + "' is invalid: use 1 to 64 letters, digits or any of - _ .");
    } else if (RESERVED_HEADER.matcher(name).matches()) {
      throw new InvalidRequestException("the header name '" + name + "' is reserved: use another");
    } else if (name.equalsIgnoreCase("content-type")) {
      return contentType(value);
    }
    Map<String, String> all = new LinkedHashMap<>(headers);
    all.put(name, oneLine("the header " + name, value));
    return with(copy -> copy.headers = Collections.unmodifiableMap(all));
  }

  /** Calls {@link #header} for each entry. */
  public OutboxMessage headers(Map<String, String> values) {
    OutboxMessage result = this;
    for (Map.Entry<String, String> entry : Checks.present("headers", values).entrySet()) {
      result = result.header(entry.getKey(), entry.getValue());
    }
    return result;
  }

  public Map<String, String> headers() {
    return headers;
  }

  private static String oneLine(String name, String value) {
    if (Checks.unicode(name, value).chars().anyMatch(c -> c < ' ' || c == 0x7F)) {
      throw new InvalidRequestException(name + " has a control character in '"
          + Checks.shown(value, 40) + "': remove or encode it");
    }
    return value;
  }
}
