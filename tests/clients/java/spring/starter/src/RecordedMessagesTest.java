import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import assent.AssentClient;
import assent.OutboxMessage;
import assent.PublishedMessage;
import assent.spring.AssentOutbox;
import assent.spring.Calls;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientResponseException;

/** An application's own tests of code that publishes, on H2. */
@SpringJUnitConfig({Configurations.Base.class, RecordedMessagesTest.Orders.class})
@TestPropertySource(properties = {"assent.test-mode=true", "assent.safeguards=true",
    "assent.resource=orders", "spring.datasource.url=jdbc:h2:mem:messages",
    "spring.data.jpa.repositories.enabled=false"})
@DirtiesContext
final class RecordedMessagesTest {
  record OrderPlaced(int id) {}

  static class Orders {
    @Autowired AssentOutbox outbox;

    @Transactional
    public UUID place(int id) {
      UUID sent = outbox.publish(OutboxMessage.of("events", new OrderPlaced(id)).key("ada")
          .route("placed").header("source", "shop"));
      if (id < 0) {
        throw new IllegalArgumentException();
      }
      return sent;
    }
  }

  @Autowired AssentClient client;
  @Autowired Orders orders;

  private static List<String> texts(AssentClient client) {
    return client.publishedMessages().stream().map(PublishedMessage::text).toList();
  }

  @BeforeEach
  void clear() {
    client.clearPublishedMessages();
  }

  @Test
  void aPlainTestSeesCommittedMessages() {
    UUID id = orders.place(1);
    assertThrows(IllegalArgumentException.class, () -> orders.place(-1));
    assertEquals(List.of("{\"id\":1}"), texts(client));
    PublishedMessage message = client.publishedMessages().get(0);
    assertEquals(new PublishedMessage(id, "orders", "events", "ada", message.payload(),
        "application/json", Map.of("source", "shop"), "placed"), message);
  }

  @Test
  @Transactional
  void aTransactionalTestSeesThoseOfSuccessfulMethods() {
    orders.place(1);
    client.clearPublishedMessages();
    orders.place(2);
    assertThrows(IllegalArgumentException.class, () -> orders.place(-1));
    client.run(tx -> orders.place(3));
    assertEquals(List.of("{\"id\":2}", "{\"id\":3}"), texts(client));
    TestTransaction.end();
    assertEquals(List.of(), texts(client));
  }

  @Test
  void savepointsAndFailedCallsUndoTheirMessages() {
    Shop.Builder application = StrictServices.strict(Servers.POSTGRESQL, "test").jpa(false)
        .set("assent.test-mode", true);
    try (StockService stock = new StockService(application)) {
      Shop shop = stock.shop;
      AssentOutbox outbox = shop.context.getBean(AssentOutbox.class);
      RestClient http = shop.context.getBean(RestClient.Builder.class).build();
      shop.transactional(() -> {
        PublishTest.publishAndFail(shop, TransactionDefinition.PROPAGATION_NESTED);
        outbox.publish("events", "caller");
        PublishTest.publishAndFail(shop, TransactionDefinition.PROPAGATION_NESTED);
        Calls.acknowledge(assertThrows(RestClientResponseException.class, () -> stock.ask(http,
            () -> outbox.publish("events", "undone") + "" + Integer.parseInt(""))));
        stock.ask(http, () -> {
          outbox.publish("events", "service");
          PublishTest.publishAndFail(shop, TransactionDefinition.PROPAGATION_REQUIRED);
          return "";
        });
        assertEquals(List.of("service"), texts(shop.client()));
      });
      assertEquals(List.of("service", "caller"), texts(shop.client()));
    }
  }
}
