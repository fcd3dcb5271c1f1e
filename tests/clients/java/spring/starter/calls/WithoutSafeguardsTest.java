import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import assent.AssentClient;
import assent.Transaction;
import assent.spring.AssentAutoConfiguration;
import assent.spring.AssentCallerAutoConfiguration;
import assent.spring.AssentFeignCapability;
import assent.spring.AssentRequestInterceptor;
import feign.Feign;
import feign.Headers;
import feign.Param;
import feign.RequestLine;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.cloud.client.circuitbreaker.CircuitBreakerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Mono;

/** The behavior that a program of 0.4.0 that lists hosts may rely on. */
final class WithoutSafeguardsTest {
  private static final ApplicationContext APPLICATION = Applications.UNGUARDED;
  private static final Applications.Methods METHODS =
      APPLICATION.getBean(Applications.Methods.class);
  private static final Recorder SERVICE = Applications.ALSO_LISTED;
  private static final RestClient HTTP = APPLICATION.getBean(RestClient.Builder.class).build();
  private static final WebClient WEB = APPLICATION.getBean(WebClient.Builder.class).build();
  private static final Duration WAIT = Duration.ofMinutes(1);

  @ImportAutoConfiguration({AssentAutoConfiguration.class, AssentCallerAutoConfiguration.class})
  static class WithoutDatabase {}

  interface ByHand {
    @RequestLine("GET /")
    @Headers(Transaction.HEADER + ": {context}")
    String call(@Param("context") String context);
  }

  private static String call() {
    return HTTP.get().uri(SERVICE.url).retrieve().body(String.class);
  }

  private static Mono<String> request() {
    return WEB.get().uri(SERVICE.url).retrieve().bodyToMono(String.class);
  }

  private static void assertReply(String expected, Callable<String> work) throws Exception {
    assertEquals(expected, METHODS.transactional(work));
  }

  @Test
  void aTaskStaysSeparate() throws Exception {
    ThreadPoolTaskExecutor executor = APPLICATION.getBean(ThreadPoolTaskExecutor.class);
    assertReply("separate GET", () -> executor.submit(() -> call()).get());
    assertReply("separate GET", () -> METHODS.async(() -> call()).get());
    assertEquals(ThreadPoolTaskExecutor.class, executor.getClass());
  }

  @Test
  void aSubscriptionStaysSeparate() throws Exception {
    CompletableFuture<String> reply = new CompletableFuture<>();
    assertReply("separate GET", () -> {
      request().subscribe(reply::complete, reply::completeExceptionally);
      return reply.get();
    });
  }

  @Test
  void workThatTheCallerWaitsForTakesPart() throws Exception {
    CircuitBreakerFactory<?, ?> breakers = APPLICATION.getBean(CircuitBreakerFactory.class);
    assertReply("joined GET", () -> breakers.create("stock").run(() -> call()));
    assertReply("joined GET", () -> request().flatMap(first -> request()).block(WAIT));
    assertReply("joined GET", () -> request().blockOptional(WAIT).orElseThrow());
    assertReply("joined GET", () -> request().repeat(1).blockLast(WAIT));
  }

  @Test
  void aHeaderThatWasSetByHandIsNotReplaced() throws Exception {
    SERVICE.contexts.clear();
    assertReply("joined GET", () -> WEB.get().uri(SERVICE.url).header(Transaction.HEADER, "other")
        .retrieve().bodyToMono(String.class).block(WAIT));
    assertEquals("other", SERVICE.contexts.poll());
    assertReply("joined GET", () -> Feign.builder()
        .addCapability(APPLICATION.getBean(AssentFeignCapability.class))
        .target(ByHand.class, SERVICE.url).call("other"));
    assertEquals("other", SERVICE.contexts.poll());
  }

  @Test
  void aClientWithoutInterceptorsStillStreams() throws Exception {
    assertReply("separate POST file streamed", () -> APPLICATION.getBean(RestClient.class).post()
        .uri("http://localhost:" + SERVICE.port + "/length")
        .body(out -> out.write("file".getBytes(UTF_8))).retrieve().body(String.class));
  }

  @Test
  @SuppressWarnings("removal")
  void aBalancedTemplateTakesPart() {
    assertTrue(APPLICATION.getBean(org.springframework.web.client.RestTemplate.class)
        .getInterceptors().contains(APPLICATION.getBean(AssentRequestInterceptor.class)));
  }

  @Test
  void aCallKeepsTheClientsCookies() throws Exception {
    RestClient client = HTTP.mutate().requestFactory(
        APPLICATION.getBean("apache", ClientHttpRequestFactoryBuilder.class).build()).build();
    client.get().uri(SERVICE.url + "/login").retrieve().body(String.class);
    assertReply("joined GET known",
        () -> client.get().uri(SERVICE.url).retrieve().body(String.class));
  }

  @Test
  void withoutADatabaseTheAnnotationBeginsNoTransaction() throws Exception {
    try (var context = Applications.start(
        new Class<?>[] {WithoutDatabase.class, Applications.Methods.class},
        "spring.main.web-application-type=none")) {
      AssentClient client = context.getBean(AssentClient.class);
      assertEquals("true", context.getBean(Applications.Methods.class)
          .transactional(() -> String.valueOf(client.run(tx -> tx.gtrid()).committed())));
    }
  }
}
