import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientResponseException;

/** A second application, which runs the methods that {@link #call} sends to it over HTTP. */
final class StockService implements AutoCloseable {
  @RestController
  static class Endpoint {
    private volatile Runnable method;

    @PostMapping("/call")
    void call() {
      method.run();
    }
  }

  final Shop shop;
  final String address;

  StockService(Servers server) {
    this(Shop.on(server));
  }

  StockService(Shop.Builder builder) {
    shop = builder.with(Endpoint.class).set("spring.main.web-application-type", "servlet").start();
    address = "127.0.0.1:" + shop.context.getEnvironment().getProperty("local.server.port");
  }

  /** Returns whether the response reports success. */
  boolean call(Shop caller, Runnable method) {
    shop.context.getBean(Endpoint.class).method = method;
    try {
      caller.context.getBean(RestClient.Builder.class).build().post()
          .uri("http://" + address + "/call").retrieve().toBodilessEntity();
      return true;
    } catch (RestClientResponseException failed) {
      return false;
    }
  }

  @Override
  public void close() {
    shop.context.close(); // Open-in-view releases its connection only after the response.
  }
}
