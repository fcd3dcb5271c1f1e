package assent.internal.values;

import static java.nio.charset.StandardCharsets.UTF_8;

import assent.InvalidRequestException;
import assent.OutboxMessage;
import assent.OutboxMessage.JsonEncoder;
import assent.PublishedMessage;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Gives a message its id, its payload's bytes and the trace context. */
public final class MessageEncoder {
  private static final int HEADER_BYTES_MAX = 8192;
  private static final Pattern TRACEPARENT =
      Pattern.compile("[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(-[!-~]*)?");

  private final Supplier<String> traceContext;
  private volatile JsonEncoder json; // Null if the application has none.

  public MessageEncoder(JsonEncoder json, Supplier<String> traceContext) {
    this.json = json;
    this.traceContext = traceContext;
  }

  /** It applies unless the client's options have an encoder. */
  public void setDefaultJson(JsonEncoder encoder) {
    if (json == null) {
      json = encoder;
    }
  }

  /** If the transaction's traceparent is empty, that of the calling thread applies. */
  public PublishedMessage encode(String resource, OutboxMessage message, String traceparent) {
    Map<String, String> headers = new LinkedHashMap<>(Checks.present("message", message).headers());
    String trace =
        (traceparent.isEmpty() ? Objects.toString(traceContext.get(), "") : traceparent).strip();
    if (TRACEPARENT.matcher(trace).matches()
        && headers.keySet().stream().noneMatch("traceparent"::equalsIgnoreCase)) {
      headers.put("traceparent", trace);
    }
    Checks.text("the JSON object of the headers", PublishCall.toJson(headers), 0, HEADER_BYTES_MAX);
    Object payload = message.payload();
    return new PublishedMessage(UUID.randomUUID(), resource, message.destination(), message.key(),
        payload == null || payload instanceof byte[] ? (byte[]) payload : toJson(payload),
        message.contentType(), Collections.unmodifiableMap(headers), message.route());
  }

  private byte[] toJson(Object payload) {
    String subject = "the payload, a " + payload.getClass().getName() + ",";
    if (json == null) {
      throw new InvalidRequestException(subject + " needs a JSON library: set ClientOptions.json, "
          + "or pass a String or byte[]");
    }
    String text;
    try {
      text = json.encode(payload);
    } catch (Exception e) {
      throw new InvalidRequestException(
          subject + " can't be written as JSON: " + e.getMessage(), e);
    }
    if (hasNonFiniteNumber(Checks.unicode(subject, text))) {
      throw new InvalidRequestException(subject + " contains NaN or an infinity, which JSON can't "
          + "represent: use null or a string instead");
    }
    return text.getBytes(UTF_8);
  }

  /** Outside its strings, valid JSON contains neither N nor I. */
  private static boolean hasNonFiniteNumber(String text) {
    boolean inString = false;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '\\') {
        i++;
      } else if (c == '"') {
        inString = !inString;
      } else if (!inString && (c == 'N' || c == 'I')) {
        return true;
      }
    }
    return false;
  }
}
