package assent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.internal.values.MessageEncoder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

final class OutboxMessageTest {
  private static final OutboxMessage TEXT = OutboxMessage.of("events", "");
  private static final OutboxMessage OBJECT = OutboxMessage.of("events", List.of());

  private static void assertRefused(String text, Executable call) {
    String message = assertThrows(InvalidRequestException.class, call).getMessage();
    assertTrue(message.contains(text), message);
  }

  /** The JSON library returns {@code json} for every payload. */
  private static PublishedMessage encode(OutboxMessage message, String json) {
    return new MessageEncoder(payload -> json, () -> null).encode("orders", message, "");
  }

  @Test
  void invalidFieldsAreRefused() {
    assertRefused("tombstone", () -> OutboxMessage.of("events", null));
    assertRefused("itself", () -> OutboxMessage.of("orders", TEXT));
    assertRefused("destination has 0 bytes", () -> OutboxMessage.of("", ""));
    assertRefused("surrogate", () -> OutboxMessage.of("events", "\uD83D"));
    assertRefused("key is null", () -> OutboxMessage.tombstone("events", null));
    assertRefused("key has 256 bytes", () -> TEXT.key("é".repeat(128)));
    assertRefused("route has 0 bytes", () -> TEXT.route(""));
    assertRefused("control character", () -> TEXT.route("a\nb"));
    assertRefused("printable ASCII", () -> TEXT.header("Content-Type", "é"));
    assertRefused("'a b' is invalid", () -> TEXT.header("a b", ""));
    assertRefused("'Assent-Route' is reserved", () -> TEXT.header("Assent-Route", ""));
    assertRefused("control character", () -> TEXT.header("a", "b\r\nc: d"));
    assertRefused("8192", () -> encode(TEXT.header("a", "\"".repeat(4096)), ""));
  }

  @Test
  void jsonThatWouldAlterAValueIsRefused() {
    assertRefused("NaN", () -> encode(OBJECT, "[\"\\\\\", NaN]"));
    assertRefused("NaN", () -> encode(OBJECT, "{\"a\":-Infinity}"));
    assertRefused("surrogate", () -> encode(OBJECT, "\"\uD83D\""));
    assertRefused("ClientOptions.json",
        () -> new MessageEncoder(null, () -> null).encode("orders", OBJECT, ""));
    String valid = "[\"NaN \\\" Infinity\", 1E5, null]";
    assertEquals(valid, encode(OBJECT, valid).text());
  }

  @Test
  void bytesAreCopied() {
    byte[] bytes = "abc".getBytes(UTF_8);
    ByteBuffer buffer = ByteBuffer.wrap(bytes, 1, 2);
    OutboxMessage whole = OutboxMessage.of("events", bytes);
    OutboxMessage part = OutboxMessage.of("events", buffer);
    bytes[1] = 0;
    assertArrayEquals("abc".getBytes(UTF_8), encode(whole, "").payload());
    assertEquals("bc", encode(part, "").text());
    assertEquals(2, buffer.remaining());
  }

  @Test
  void theTransactionsTracePrecedesThatOfTheThread() {
    String ofThread = "00-" + "1".repeat(32) + "-00f067aa0ba902b7-01";
    String given = ofThread.replace("11", "22");
    MessageEncoder encoder = new MessageEncoder(null, () -> ofThread);
    assertEquals(Map.of("traceparent", ofThread), encoder.encode("orders", TEXT, "").headers());
    assertEquals(Map.of("traceparent", given), encoder.encode("orders", TEXT, given).headers());
    assertEquals(Map.of(), encoder.encode("orders", TEXT, "é\nx").headers());
  }
}
