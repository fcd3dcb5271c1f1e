package assent;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;
import java.util.UUID;

/**
 * A message as the outbox receives it. The test mode records these.
 *
 * @param resource the database of the outbox
 * @param key null if the message is unordered
 * @param payload null for a tombstone
 * @param contentType null for a tombstone without one
 * @param route null for the destination's default
 */
public record PublishedMessage(UUID id, String resource, String destination, String key,
    byte[] payload, String contentType, Map<String, String> headers, String route) {
  /** The payload, decoded as UTF-8. Null for a tombstone. */
  public String text() {
    return payload == null ? null : new String(payload, UTF_8);
  }
}
