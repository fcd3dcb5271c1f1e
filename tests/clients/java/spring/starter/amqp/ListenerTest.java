import static org.junit.jupiter.api.Assertions.assertEquals;

import assent.OutboxMessage;
import assent.spring.AssentOutbox;
import java.time.LocalDate;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.core.BindingBuilder;
import org.springframework.amqp.core.Declarables;
import org.springframework.amqp.core.DirectExchange;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.annotation.RabbitHandler;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.support.AmqpHeaders;
import org.springframework.amqp.support.converter.JacksonJsonMessageConverter;
import org.springframework.amqp.support.converter.MessageConverter;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.transaction.support.TransactionTemplate;

/** Spring AMQP's listener receives typed objects. tests/outbox/system starts the servers. */
final class ListenerTest {
  record Placed(int id, String customer, LocalDate day) {}

  record Cancelled(int id) {}

  private record Delivery(Object event, String id) {}

  /** It does not use Assent. The header __TypeId__ selects the method. */
  @RabbitListener(queues = "shipping")
  static class Shipping {
    private final BlockingQueue<Delivery> received = new LinkedBlockingQueue<>();

    @RabbitHandler
    public void placed(Placed event, @Header(AmqpHeaders.MESSAGE_ID) String id) {
      received.add(new Delivery(event, id));
    }

    @RabbitHandler
    public void cancelled(Cancelled event, @Header(AmqpHeaders.MESSAGE_ID) String id) {
      received.add(new Delivery(event, id));
    }
  }

  @EnableAutoConfiguration
  static class Application {
    @Bean
    MessageConverter converter() {
      return new JacksonJsonMessageConverter("*");
    }

    /** Only the route leads to the queue. */
    @Bean
    Declarables routing() {
      Queue queue = new Queue("shipping");
      return new Declarables(queue,
          BindingBuilder.bind(queue).to(new DirectExchange("amq.direct")).with("order.changed"));
    }
  }

  @Test
  void receivesTypedObjectsInOrder() throws InterruptedException {
    try (var context = SpringApplication.run(new Class<?>[] {Application.class, Shipping.class},
        new String[] {"--spring.main.web-application-type=none", "--logging.level.root=warn",
            "--spring.main.banner-mode=off", "--spring.data.jpa.repositories.enabled=false"})) {
      AssentOutbox outbox = context.getBean(AssentOutbox.class);
      Object[] events = {new Placed(7, "Åsa 😀", LocalDate.of(2026, 2, 3)), new Cancelled(7)};
      UUID[] ids = new UUID[events.length];
      context.getBean(TransactionTemplate.class).executeWithoutResult(status -> {
        for (int i = 0; i < events.length; i++) {
          ids[i] = outbox.publish(OutboxMessage.of("orders", events[i]).key("order-7")
              .route("order.changed").header("__TypeId__", events[i].getClass().getName()));
        }
      });
      for (int i = 0; i < events.length; i++) {
        assertEquals(new Delivery(events[i], ids[i].toString()),
            context.getBean(Shipping.class).received.take());
      }
    }
  }
}
