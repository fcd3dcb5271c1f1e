import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import assent.AbortedException;
import assent.AssentDataSource;
import assent.BranchOptions;
import assent.ClientOptions;
import assent.InvalidRequestException;
import assent.OutboxMessage;
import com.google.gson.Gson;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages reach the rows of the outbox, on the servers of java_outboxes.py. */
final class PublishTest extends Bank {
  private static final OutboxMessage HELLO = OutboxMessage.of("events", "hello");
  private static final List<String> PIECES = List.of("a", " ", "\\", "\\x00", "\\u0041", "'", "\"",
      "%", "%s", "?", "$1", ":", ";", "--", "{", "é", "€", "\u2028", "😀", "𝄞");

  /** The key and the payload are hexadecimal. */
  private record Stored(String id, String key, Set<String> headers, String payload) {}

  private static String table(String resource) {
    return resource.equals(PG) ? "assent_messages.outbox" : "assent_outbox";
  }

  private static String hex(byte[] bytes) {
    return bytes == null ? null : HexFormat.of().formatHex(bytes);
  }

  private static List<Stored> stored(String resource) throws SQLException {
    String payload = resource.equals(PG) ? "payload" : "COALESCE(short_payload, payload)";
    List<Stored> all = new ArrayList<>();
    try (Connection connection = direct(resource);
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("SELECT id, msg_key, headers, " + payload + " FROM "
            + table(resource) + " ORDER BY seq")) {
      while (rows.next()) {
        all.add(new Stored(new String(rows.getBytes(1), UTF_8), hex(rows.getBytes(2)),
            new TreeSet<>(new String(rows.getBytes(3), UTF_8).lines().toList()),
            hex(rows.getBytes(4))));
      }
    }
    return all;
  }

  private static Stored expected(UUID id, String key, byte[] payload, String... headers) {
    return new Stored(id.toString(), key == null ? null : hex(key.getBytes(UTF_8)),
        new TreeSet<>(List.of(headers)), hex(payload));
  }

  private static void assertStored(String resource, UUID... ids) throws SQLException {
    assertEquals(List.of(ids),
        stored(resource).stream().map(row -> UUID.fromString(row.id)).toList());
  }

  private static String text(Random random, int piecesMax) {
    return random.ints(random.nextInt(piecesMax + 1), 0, PIECES.size()).mapToObj(PIECES::get)
        .collect(Collectors.joining());
  }

  /** Each database has its own agent. */
  @Override
  ClientOptions options() {
    return super.options().agents(System.getenv("ASSENT_AGENTS"));
  }

  @BeforeEach
  void emptyOutboxes() throws SQLException {
    observe(PG, "DELETE FROM " + table(PG));
    observe(MY, "DELETE FROM " + table(MY));
  }

  @ParameterizedTest
  @CsvSource({PG + ",false", PG + ",true", MY + ",false", MY + ",true"})
  void randomMessagesArriveByteForByte(String resource, boolean throughAgent) throws Exception {
    Random random = new Random(1);
    List<Stored> sent = new ArrayList<>();
    client.run(tx -> {
      if (throughAgent) {
        tx.open(resource, BranchOptions.DEFAULT);
      }
      for (int i = 0; i < 40; i++) {
        String text = i == 1 ? "" : text(random, 50) + "\0\r\n";
        byte[] bytes = new byte[i == 0 ? 0 : i == 2 ? 500_000 : random.nextInt(3000)];
        random.nextBytes(bytes);
        boolean binary = i % 2 == 0;
        String key = text(random, 20);
        String value = text(random, 20);
        String route = "r" + text(random, 20);
        OutboxMessage message = OutboxMessage.of("events", binary ? bytes : text).key(key)
            .header("__Type.Id__", value).route(route);
        UUID id = throughAgent ? tx.publish(resource, message) : source(resource).publish(message);
        sent.add(expected(id, key, binary ? bytes : text.getBytes(UTF_8), "__Type.Id__:" + value,
            "assent-route:" + route,
            "content-type:" + (binary ? "application/octet-stream" : "text/plain; charset=utf-8")));
      }
    });
    List<Stored> found = stored(resource);
    assertEquals(sent.size(), found.size());
    for (int i = 0; i < sent.size(); i++) {
      assertEquals(sent.get(i), found.get(i), "message " + i);
    }
  }

  @ParameterizedTest
  @CsvSource({PG + ",false", PG + ",true", MY + ",false", MY + ",true"})
  void jsonTombstonesAndTraces(String resource, boolean throughAgent) throws Exception {
    String trace = "00-0af7651916cd43dd8448eb211c80319c-00f067aa0ba902b7-01";
    connect(options().json(new Gson()::toJson).traceContext(() -> trace));
    List<UUID> ids = client.call(tx -> {
      if (throughAgent) {
        tx.open(resource, BranchOptions.DEFAULT);
      }
      List<UUID> all = new ArrayList<>();
      for (OutboxMessage message : List.of(OutboxMessage.of("events", Map.of("n", "😀")),
          OutboxMessage.tombstone("events", "ada"),
          HELLO.headers(Map.of("Content-Type", "text/csv", "TraceParent", "own")))) {
        all.add(throughAgent ? tx.publish(resource, message) : source(resource).publish(message));
      }
      return all;
    });
    assertEquals(List.of(
        expected(ids.get(0), null, "{\"n\":\"😀\"}".getBytes(UTF_8),
            "content-type:application/json", "traceparent:" + trace),
        expected(ids.get(1), "ada", new byte[0], "assent-tombstone:", "traceparent:" + trace),
        expected(ids.get(2), null, "hello".getBytes(UTF_8), "content-type:text/csv",
            "TraceParent:own")), stored(resource));
  }

  @Test
  void theSessionsSettingsDoNotMatter() throws Exception {
    OutboxMessage message = OutboxMessage.of("events", "😀\\'").key("é\\").header("a", "€\\");
    client.run(tx -> {
      run(pg, "SET LOCAL search_path = pg_catalog");
      run(my, "SET sql_mode = 'NO_BACKSLASH_ESCAPES', character_set_connection = latin1");
      pg.publish(message);
      my.publish(message);
    });
    for (String resource : List.of(PG, MY)) {
      Stored row = stored(resource).get(0);
      assertEquals(expected(UUID.fromString(row.id), "é\\", "😀\\'".getBytes(UTF_8), "a:€\\",
          "content-type:text/plain; charset=utf-8"), row);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void aLocalTransactionStaysLocal(String resource) throws Exception {
    connect(options().localFirst(true));
    coordinator.close();
    manager.begin();
    source(resource).publish(HELLO);
    manager.rollback();
    manager.begin();
    UUID id = source(resource).publish(HELLO);
    manager.commit();
    assertStored(resource, id);
  }

  @Test
  void onlyTheLastAttemptPublishes() throws Exception {
    AtomicInteger attempts = new AtomicInteger();
    UUID id = client.call(tx -> {
      UUID sent = my.publish(HELLO);
      if (attempts.incrementAndGet() == 1) {
        run(pg, "DO $$ BEGIN RAISE serialization_failure; END $$");
      }
      return sent;
    });
    assertEquals(2, attempts.get());
    assertStored(MY, id);
  }

  @Test
  void aJoinPublishesWithItsCaller() throws Exception {
    UUID id = client.call(tx -> {
      String context = tx.context();
      UUID sent = inThread(() -> {
        UUID[] inJoin = {null};
        client.join(context, join -> inJoin[0] = my.publish(HELLO));
        return inJoin[0];
      }).get();
      assertStored(MY);
      return sent;
    });
    waitUntil("the join has committed", () -> !stored(MY).isEmpty());
    assertStored(MY, id);
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void mistakesKeepNothing(String resource) throws Exception {
    AssentDataSource source = source(resource);
    assertFails(InvalidRequestException.class, "no transaction", () -> source.publish(HELLO));
    assertFails(InvalidRequestException.class, "has a DataSource",
        () -> client.run(tx -> tx.publish(resource, HELLO)));
    assertFails(AbortedException.class, "nowhere", () -> client.run(tx -> {
      source.publish(HELLO);
      assertThrows(SQLException.class, () -> source.publish(OutboxMessage.of("nowhere", "")));
    }));
    HikariDataSource replica = pool(resource);
    replica.setReadOnly(true);
    assertFails(InvalidRequestException.class, "read-only",
        () -> client.run(tx -> new AssentDataSource(client, resource, replica).publish(HELLO)));
    assertStored(resource);
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void aMissingGrantIsNamed(String resource) throws Exception {
    observe(resource, "CREATE USER stranger");
    observe(resource, "GRANT SELECT ON accounts TO stranger");
    connect(options().localFirst(true));
    HikariDataSource pool = pool(resource);
    pool.setUsername("stranger");
    assertFails(SQLException.class, "grant of EXECUTE",
        () -> client.run(tx -> new AssentDataSource(client, resource, pool).publish(HELLO)));
  }
}
