package transfer;

import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.sql.DataSource;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.transaction.PlatformTransactionManager;

/** The Spring Boot application. A mode supplies its pools, and its transaction manager. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
final class Application {
  static final Function<ApplicationContext, Consumer<Transfer>> NO_CALL = context -> transfer -> {};

  /** Starts the application on the given manager, in place of Assent's starter. */
  static Bank start(List<? extends Pool> pools, PlatformTransactionManager manager) {
    ApplicationContext context = start(pools, Map.of(), NO_CALL,
        beans -> beans.registerBean("transactionManager", PlatformTransactionManager.class,
            () -> manager));
    return new Bank(context.getBean(Teller.class), List.copyOf(pools));
  }

  /** Each pool becomes a DataSource bean with the name of its resource. */
  static ApplicationContext start(List<? extends Pool> pools, Map<String, Object> properties,
      Function<ApplicationContext, Consumer<Transfer>> nextService,
      ApplicationContextInitializer<GenericApplicationContext> otherBeans) {
    ApplicationContextInitializer<GenericApplicationContext> commonBeans = beans -> {
      for (Pool pool : pools) {
        // A registered singleton would skip the post-processors, and so Assent's guard.
        beans.registerBean(pool.database().resource(), DataSource.class, pool::dataSource);
      }
      beans.registerBean(Teller.class, () -> new Teller(pools, beans, nextService.apply(beans)));
    };
    return new SpringApplicationBuilder(Application.class).bannerMode(Banner.Mode.OFF)
        .properties(properties).initializers(commonBeans, otherBeans).run();
  }
}
