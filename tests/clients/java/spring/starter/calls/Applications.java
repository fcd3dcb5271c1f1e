import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.reactive.ClientHttpConnectorBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.restclient.autoconfigure.RestClientBuilderConfigurer;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.openfeign.EnableFeignClients;
import org.springframework.cloud.openfeign.FeignClient;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.AsyncConfigurer;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.service.annotation.PostExchange;
import org.springframework.web.service.registry.HttpServiceGroup.ClientType;
import org.springframework.web.service.registry.ImportHttpServices;
import reactor.core.publisher.Hooks;
import reactor.core.publisher.Mono;

/** Three applications, which all tests share. They end with the JVM. */
final class Applications {
  static final Recorder LISTED = new Recorder();
  static final Recorder ALSO_LISTED = new Recorder();
  static final Recorder UNLISTED = new Recorder();

  /** It has a database and safeguards, and lists two ports. */
  static final ConfigurableApplicationContext STOCK = start(new Class<?>[] {Stock.class},
      "spring.main.web-application-type=servlet", "assent.resource=bank_pg",
      "spring.datasource.url=" + Servers.POSTGRESQL.url, "spring.datasource.hikari.minimum-idle=1",
      "assent.safeguards=true",
      "assent.propagate-to=127.0.0.1:" + LISTED.port + ",127.0.0.1:" + ALSO_LISTED.port);
  static final String STOCK_PORT = STOCK.getEnvironment().getProperty("local.server.port");

  /** It has no database. ASSENT_PROPAGATE_TO lists stock and 127.0.0.1, and so not localhost. */
  static final ConfigurableApplicationContext SHOP = start(
      new Class<?>[] {Shop.class, Methods.class, AsyncThreads.class},
      "spring.main.web-application-type=none", "assent.safeguards=true",
      "spring.cloud.discovery.client.simple.instances.stock[0].uri=http://localhost:" + STOCK_PORT,
      "spring.http.serviceclient.web.base-url=lb://stock",
      "spring.cloud.openfeign.circuitbreaker.enabled=true",
      "resilience4j.timelimiter.configs.default.timeout-duration=60s");

  /** It has a database and the same list, but no safeguards. */
  static final ConfigurableApplicationContext UNGUARDED = start(
      new Class<?>[] {Unguarded.class, Methods.class}, "spring.main.web-application-type=none",
      "assent.resource=bank_pg", "spring.datasource.url=" + Servers.POSTGRESQL.url,
      "spring.datasource.hikari.minimum-idle=1",
      "resilience4j.timelimiter.configs.default.timeout-duration=60s");

  @FeignClient("stock")
  interface ByFeign {
    @PostMapping("/take")
    String take();

    @GetMapping("/redirect")
    String redirect(@RequestParam("to") String to);
  }

  interface ByRestClient {
    @PostExchange("/take")
    String take();
  }

  interface ByWebClient {
    @PostExchange("/take")
    String take();
  }

  @RestController
  @EnableAutoConfiguration(exclude = HibernateJpaAutoConfiguration.class)
  static class Stock {
    /** The number of requests that are to fail after their write. */
    static final AtomicInteger FAILURES = new AtomicInteger();

    @PostMapping("/take")
    @Transactional
    public String take() {
      STOCK.getBean(JdbcTemplate.class)
          .update("UPDATE shop_item SET amount = amount - 1 WHERE id = 0");
      if (FAILURES.getAndUpdate(left -> Math.max(left - 1, 0)) > 0) {
        throw new ResponseStatusException(HttpStatus.CONFLICT);
      }
      return "taken";
    }

    @GetMapping("/redirect")
    public ResponseEntity<Void> redirect(@RequestParam String to) {
      return ResponseEntity.status(307).header("Location", to).build();
    }

    @GetMapping("/forward")
    public String forward() {
      return STOCK.getBean(RestClient.Builder.class).build().get().uri(LISTED.url).retrieve()
          .body(String.class);
    }

    @Bean
    ExecutorService pool() {
      return Executors.newCachedThreadPool();
    }

    @Bean
    ExecutorService single() {
      return Executors.newSingleThreadExecutor();
    }

    /** The class of Boot's executor for virtual threads. It has final methods. */
    @Bean
    SimpleAsyncTaskExecutor threads() {
      return new SimpleAsyncTaskExecutor();
    }

    @Bean
    @Primary
    ClientHttpRequestFactoryBuilder<?> jdk() {
      return ClientHttpRequestFactoryBuilder.jdk();
    }

    @Bean
    ClientHttpRequestFactoryBuilder<?> apache() {
      return ClientHttpRequestFactoryBuilder.httpComponents();
    }

    @Bean
    ClientHttpRequestFactoryBuilder<?> jetty() {
      return ClientHttpRequestFactoryBuilder.jetty();
    }

    @Bean
    ClientHttpRequestFactoryBuilder<?> reactor() {
      return ClientHttpRequestFactoryBuilder.reactor();
    }

    @Bean
    ClientHttpRequestFactoryBuilder<?> simple() {
      return ClientHttpRequestFactoryBuilder.simple();
    }

    @Bean
    @Primary
    ClientHttpConnectorBuilder<?> jdkConnector() {
      return ClientHttpConnectorBuilder.jdk();
    }

    @Bean
    ClientHttpConnectorBuilder<?> apacheConnector() {
      return ClientHttpConnectorBuilder.httpComponents();
    }

    @Bean
    ClientHttpConnectorBuilder<?> jettyConnector() {
      return ClientHttpConnectorBuilder.jetty();
    }

    @Bean
    ClientHttpConnectorBuilder<?> reactorConnector() {
      return ClientHttpConnectorBuilder.reactor();
    }
  }

  @EnableAsync
  @EnableAutoConfiguration(exclude = DataSourceAutoConfiguration.class)
  @EnableFeignClients(clients = ByFeign.class)
  @ImportHttpServices(group = "stock", types = ByRestClient.class)
  @ImportHttpServices(group = "web", types = ByWebClient.class, clientType = ClientType.WEB_CLIENT)
  @SuppressWarnings("removal")
  static class Shop {
    @Bean
    @LoadBalanced
    RestClient.Builder balancedRestClient() {
      return RestClient.builder();
    }

    @Bean
    @LoadBalanced
    RestClient.Builder configuredRestClient(RestClientBuilderConfigurer boot) {
      return boot.configure(RestClient.builder());
    }

    @Bean
    @LoadBalanced
    org.springframework.web.client.RestTemplate balancedRestTemplate() {
      return new org.springframework.web.client.RestTemplate();
    }

    @Bean
    @LoadBalanced
    WebClient.Builder balancedWebClient() {
      return WebClient.builder();
    }

    @Bean
    RestClient restClient() {
      return RestClient.create();
    }

    @Bean
    WebClient webClient() {
      return WebClient.create();
    }

    /** One thread, so that a task would see the state left by an earlier one. */
    @Bean
    ThreadPoolTaskExecutor executor() {
      return new ThreadPoolTaskExecutor();
    }
  }

  @EnableAsync
  @EnableAutoConfiguration(exclude = HibernateJpaAutoConfiguration.class)
  @SuppressWarnings("removal")
  static class Unguarded {
    @Bean
    ThreadPoolTaskExecutor taskExecutor() {
      return new ThreadPoolTaskExecutor();
    }

    /** As Spring Security's hook does, it hides the subscriber from earlier hooks. */
    @Bean
    @Lazy(false)
    @DependsOn("assentSubscriberTransactions")
    InitializingBean anotherHook() {
      return () -> Hooks.onLastOperator(
          source -> source instanceof Mono<Object> mono ? mono.hide() : source);
    }

    @Bean
    RestClient uploads(ClientHttpRequestFactoryBuilder<?> factory) {
      return RestClient.builder().requestFactory(factory.build()).build();
    }

    @Bean
    @LoadBalanced
    org.springframework.web.client.RestTemplate balancedRestTemplate() {
      return new org.springframework.web.client.RestTemplate();
    }

    @Bean
    @Primary
    ClientHttpRequestFactoryBuilder<?> jdk() {
      return ClientHttpRequestFactoryBuilder.jdk();
    }

    @Bean
    ClientHttpRequestFactoryBuilder<?> apache() {
      return ClientHttpRequestFactoryBuilder.httpComponents();
    }
  }

  /** Its executor is not a bean, and Spring can't extend its class. */
  static class AsyncThreads implements AsyncConfigurer {
    @Override
    public Executor getAsyncExecutor() {
      return Executors.newSingleThreadExecutor();
    }
  }

  static class Methods {
    @Transactional(rollbackFor = Exception.class)
    public String transactional(Callable<String> body) throws Exception {
      return body.call();
    }

    @Async
    public CompletableFuture<String> async(Callable<String> body) throws Exception {
      return CompletableFuture.completedFuture(body.call());
    }
  }

  private Applications() {}

  static ConfigurableApplicationContext start(Class<?>[] sources, String... properties) {
    return new SpringApplicationBuilder(sources).registerShutdownHook(false).run(
        Stream.concat(Stream.of(properties), Stream.of("spring.main.banner-mode=off",
            "spring.main.lazy-initialization=true", "spring.data.jpa.repositories.enabled=false",
            "server.address=127.0.0.1", "server.port=0", "logging.level.root=off",
            "assent.promotion-timeout=60s")).map(one -> "--" + one).toArray(String[]::new));
  }
}
