import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import assent.AbortedException;
import assent.AssentClient;
import assent.InvalidRequestException;
import assent.OutboxMessage;
import assent.PublishedMessage;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Publishing on databases that have no outbox: the error, and the test mode. */
final class WithoutOutboxTest extends Bank {
  private static OutboxMessage message(String text) {
    return OutboxMessage.of("events", text);
  }

  private String recorded() {
    return client.publishedMessages().stream().map(PublishedMessage::text)
        .collect(Collectors.joining());
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void theErrorNamesTheRemedy(String resource) {
    String remedy = "assentctl resource init " + resource + " --outbox";
    assertFails(SQLException.class, remedy,
        () -> client.run(tx -> source(resource).publish(message("a"))));
    AssentClient withoutJdbc = closing(new AssentClient(options()));
    assertFails(AbortedException.class, remedy,
        () -> withoutJdbc.run(tx -> tx.publish(resource, message("a"))));
    assertFails(InvalidRequestException.class, "testMode", client::publishedMessages);
  }

  @Test
  void theTestModeRecordsCommittedMessages() throws Exception {
    connect(options().testMode(true));
    client.run(tx -> {
      pg.publish(message("a"));
      my.publish(message("b"));
      tx.publish("other", message("c"));
      assertEquals("", recorded());
    });
    assertThrows(SQLException.class, () -> client.run(tx -> {
      my.publish(message("x"));
      run(pg, "SELECT 1 / 0");
    }));
    assertEquals("abc", recorded());
    assertEquals(List.of(PG, MY, "other"),
        client.publishedMessages().stream().map(PublishedMessage::resource).toList());
    client.clearPublishedMessages();
    assertEquals("", recorded());
  }

  @ParameterizedTest
  @ValueSource(strings = {PG, MY})
  void aSavepointUndoesOnlyTheMessagesOfItsDatabase(String resource) throws Exception {
    connect(options().testMode(true));
    client.run(tx -> {
      try (Connection connection = source(resource).getConnection()) {
        Savepoint first = connection.setSavepoint();
        source(resource).publish(message("x"));
        source(resource.equals(PG) ? MY : PG).publish(message("a"));
        connection.rollback(first);
        source(resource).publish(message("b"));
        run(connection, "BEGIN");
        source(resource).publish(message("y"));
        run(connection, "ROLLBACK");
        run(connection, "BEGIN");
        source(resource).publish(message("c"));
        run(connection, "COMMIT");
      }
    });
    assertEquals("abc", recorded());
  }

  @Test
  void aReleaseUncoversTheEarlierSavepointOfItsName() throws Exception {
    connect(options().testMode(true));
    client.run(tx -> {
      pg.publish(message("a"));
      run(pg, "SAVEPOINT s");
      pg.publish(message("x"));
      run(pg, "SAVEPOINT s; RELEASE s; ROLLBACK TO s");
    });
    assertEquals("a", recorded());
  }

  @Test
  void aTestSeesTheMessagesOfItsOwnTransaction() throws Exception {
    connect(options().testMode(true));
    manager.begin();
    client.run(tx -> pg.publish(message("a")));
    assertThrows(IllegalStateException.class, () -> client.run(tx -> {
      pg.publish(message("x"));
      throw new IllegalStateException();
    }));
    assertEquals("a", recorded());
    manager.rollback();
    assertEquals("", recorded());
  }
}
