package transfer;

import assent.AssentClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The modes of Assent's starter, which Boot finds on the class path. */
final class AssentMode {
  private AssentMode() {}

  static Bank oneService(String coordinators, List<Database> databases) {
    List<Pool> pools = pools(databases);
    return new Bank(start(coordinators, pools, Application.NO_CALL).getBean(Teller.class), pools);
  }

  /** Each service is an application context, with its own client and pools. */
  static Bank twoServices(String coordinators, List<Database> ofCaller, List<Database> ofCalled) {
    List<Pool> callerPools = pools(ofCaller);
    List<Pool> calledPools = pools(ofCalled);
    ApplicationContext called = start(coordinators, calledPools, Application.NO_CALL);
    ApplicationContext caller = start(coordinators, callerPools, self -> call(self, called));
    return new Bank(caller.getBean(Teller.class),
        Stream.concat(callerPools.stream(), calledPools.stream()).toList());
  }

  private static List<Pool> pools(List<Database> databases) {
    return databases.stream().<Pool>map(HikariPool::of).toList();
  }

  private static ApplicationContext start(String coordinators, List<Pool> pools,
      Function<ApplicationContext, Consumer<Transfer>> nextService) {
    List<Database> databases = pools.stream().map(Pool::database).toList();
    Map<String, Object> properties = new HashMap<>();
    properties.put("assent.coordinators", coordinators);
    properties.put("assent.agents", databases.stream()
        .map(one -> one.resource() + "=" + one.agent()).collect(Collectors.joining(",")));
    for (Database database : databases) {
      properties.put("assent.resources[" + database.resource() + "]", database.resource());
    }
    return Application.start(pools, properties, nextService, beans -> {});
  }

  /**
   * Replaces an HTTP request and the servlet filter. The caller's transaction is suspended, so the
   * called service receives only its context.
   */
  private static Consumer<Transfer> call(ApplicationContext caller, ApplicationContext called) {
    AssentClient callerClient = caller.getBean(AssentClient.class);
    AssentClient calledClient = called.getBean(AssentClient.class);
    Teller calledTeller = called.getBean(Teller.class);
    TransactionTemplate outside =
        new TransactionTemplate(caller.getBean(PlatformTransactionManager.class));
    outside.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
    return transfer -> {
      String context = callerClient.current().orElseThrow().context();
      outside.executeWithoutResult(status -> {
        if (callerClient.current().isPresent()
            || TransactionSynchronizationManager.isActualTransactionActive()) {
          throw new IllegalStateException("the caller's transaction is still active");
        }
        calledClient.join(context, tx -> calledTeller.transfer(transfer));
      });
    };
  }
}
