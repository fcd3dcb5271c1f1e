import static org.springframework.transaction.TransactionDefinition.ISOLATION_SERIALIZABLE;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import assent.AbortedException;
import assent.AssentClient;
import assent.TransactionOptions;
import assent.spring.DistributedTransactionTemplate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs a program, and records the behavior that the application can observe. */
final class Interpreter {
  /** The hooks of service calls run on other threads, so they are not among the events. */
  record Transcript(List<String> events, List<String> serviceHooks, List<Integer> accounts,
      List<Integer> items) {}

  /**
   * Where a step runs. Each service call and each level of suspension has its own rows, so that a
   * program never waits for itself.
   */
  private record Place(Shop shop, boolean inService, int firstRow) {
    Place suspended() {
      return new Place(shop, inService, firstRow + 2);
    }
  }

  @SuppressWarnings("serial")
  private static final class ServiceFailure extends RuntimeException {}

  private static final int ROWS_OF_A_CALL = 8;
  private static final int SERVICE_CALLS_MAX = Servers.ROWS / ROWS_OF_A_CALL;
  private static final TransactionOptions ONCE = TransactionOptions.DEFAULT.retryFor(Duration.ZERO);

  private final Shop shop;
  private final StockService service; // Null if service calls are methods of the shop.
  private final Servers server;
  private final List<CompletableFuture<String>> serviceHooks = new CopyOnWriteArrayList<>();
  private final List<String> events = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> hooksDone = new CompletableFuture<>();
  private final AtomicInteger debits = new AtomicInteger();
  private int serviceCalls;
  private int calls;

  private Interpreter(Shop shop, StockService service, Servers server) {
    this.shop = shop;
    this.service = service;
    this.server = server;
  }

  static Transcript run(Program program, Shop shop, Servers server) {
    return run(program, shop, null, server);
  }

  static Transcript run(Program program, Shop shop, StockService service, Servers server) {
    server.reset();
    Interpreter interpreter = new Interpreter(shop, service, server);
    String outcome = "returned";
    try {
      interpreter.enter(program);
    } catch (RuntimeException e) {
      outcome = name(e instanceof CompletionException ? e.getCause() : e);
    }
    interpreter.hooksDone.join();
    interpreter.events.add(outcome);
    return new Transcript(interpreter.events,
        interpreter.serviceHooks.stream().map(CompletableFuture::join).toList(),
        server.amounts("shop_account"), server.amounts("shop_item"));
  }

  /** AssentClient.run and join have their own exception for a rollback. */
  private static String name(Throwable error) {
    return error instanceof AbortedException ? "UnexpectedRollbackException"
        : error.getClass().getSimpleName();
  }

  private void enter(Program program) {
    AssentClient client = shop.client();
    Runnable body = () -> {
      awaitLastHook();
      run(program.steps(), new Place(shop, false, 0));
    };
    if (client == null || program.entry() == Program.Entry.TRANSACTIONAL) {
      shop.transactional(body);
    } else if (program.entry() == Program.Entry.RUN) {
      client.run(ONCE, tx -> body.run());
    } else {
      client.run(ONCE, caller -> {
        String context = caller.context();
        CompletableFuture.runAsync(() -> client.join(context, tx -> body.run())).join();
      });
    }
  }

  private void awaitLastHook() {
    if (!TransactionSynchronizationManager.isSynchronizationActive()) { // Under JTA.
      hooksDone.complete(null);
      return;
    }
    TransactionSynchronizationManager.registerSynchronization(new Hook() {
      @Override
      public int getOrder() {
        return Ordered.LOWEST_PRECEDENCE;
      }

      @Override
      public void afterCompletion(int status) {
        hooksDone.complete(null);
      }
    });
  }

  private void run(List<Program.Step> steps, Place place) {
    for (Program.Step step : steps) {
      try {
        run(step, place);
      } catch (RuntimeException e) {
        if (!step.caught() || mayLeaveFailedTransaction(step, e)) {
          throw e;
        }
        events.add("caught " + name(e));
      }
    }
  }

  /**
   * Plain Spring would report the commit of a failed PostgreSQL transaction. Assent throws. After a
   * failed service call, it may also refuse the caller's further statements.
   */
  private boolean mayLeaveFailedTransaction(Program.Step step, RuntimeException error) {
    if (error instanceof ServiceFailure) {
      return !suspends(step);
    }
    boolean isolated = step.kind() == Program.Kind.CALL
        && (suspends(step) || step.propagation() == PROPAGATION_NESTED);
    return server == Servers.POSTGRESQL && !isolated && !(error instanceof ArithmeticException);
  }

  private static boolean suspends(Program.Step step) {
    return step.propagation() == PROPAGATION_REQUIRES_NEW
        || step.propagation() == PROPAGATION_NOT_SUPPORTED;
  }

  private void run(Program.Step step, Place place) {
    Shop here = place.shop();
    int id = place.firstRow() + step.row();
    JdbcTemplate jdbc = step.inStock() ? here.stock : here.orders;
    String table = step.inStock() ? "shop_item" : "shop_account";
    switch (step.kind()) {
      case ENTITY_DEBIT -> debit(here, step.inStock(), id, nextDebit());
      case ENTITY_READ -> events.add("entity " + debit(here, step.inStock(), id, 0));
      case ENTITY_OVERDRAFT -> debit(here, step.inStock(), id, 1000);
      case FLUSH -> List.of(false, true).forEach(inStock -> here.entities(inStock).flush());
      case SQL_DEBIT -> jdbc.update("UPDATE " + table + " SET amount = amount - ? WHERE id = ?",
          nextDebit(), id);
      case SQL_READ -> events.add("sql "
          + jdbc.queryForObject("SELECT amount FROM " + table + " WHERE id = ?", int.class, id));
      case SQL_DUPLICATE -> jdbc.update("INSERT INTO " + table + " VALUES (?, 0)", id);
      case THROW -> throw new ArithmeticException();
      case HOOKS, FAILING_HOOK, WRITING_HOOK -> TransactionSynchronizationManager
          .registerSynchronization(new Recorder(step.kind(), place, () -> jdbc.update(
              "UPDATE " + table + " SET amount = amount - 1 WHERE id = " + (Servers.ROWS - 1))));
      case CALL -> call(step, place);
      case SERVICE_CALL -> callService(step.body());
      default -> throw new AssertionError(step);
    }
  }

  private int nextDebit() {
    return 1 + debits.getAndIncrement() % 5;
  }

  private static int debit(Shop here, boolean inStock, int id, int amount) {
    return inStock ? (here.item(id).amount -= amount) : (here.account(id).amount -= amount);
  }

  /** A called service does not learn that its caller is read-only or marked for rollback. */
  private void callService(List<Program.Step> body) {
    boolean active = TransactionSynchronizationManager.isActualTransactionActive();
    if (serviceCalls == SERVICE_CALLS_MAX || active
        && (TransactionSynchronizationManager.isCurrentTransactionReadOnly()
            || shop.template().execute(TransactionStatus::isRollbackOnly))) {
      return;
    }
    if (active) {
      shop.entities(false).flush(); // Or the method's flush would report the caller's errors.
    }
    Place place =
        new Place(service == null ? shop : service.shop, true, ROWS_OF_A_CALL * serviceCalls++);
    if (service == null ? !callMethod(body, place)
        : !service.call(shop, () -> place.shop().transactional(() -> run(body, place)))) {
      throw new ServiceFailure();
    }
    events.add("the service has succeeded");
  }

  /** The equivalent of a service call in one application: its result includes the flush. */
  private boolean callMethod(List<Program.Step> body, Place place) {
    try {
      return shop.template().execute(status -> {
        run(body, place);
        status.flush();
        return !status.isRollbackOnly();
      });
    } catch (RuntimeException e) {
      return false;
    }
  }

  private void call(Program.Step step, Place place) {
    AssentClient client = place.shop().client();
    // With safeguards, ordinary and distributed transactions nest in both directions.
    boolean distributed =
        client != null && client.cluster().safeguards().areOn() && calls++ % 2 == 0;
    if (distributed && step.propagation() == PROPAGATION_REQUIRES_NEW && !step.readOnly()
        && !step.serializable() && !step.marksRollback()) {
      events.add("new true, active true");
      place.shop().transactional(one -> one.setPropagationBehavior(PROPAGATION_NOT_SUPPORTED),
          () -> client.run(ONCE, tx -> run(step.body(), place.suspended())));
      return;
    }
    TransactionTemplate template = place.shop().template();
    if (distributed) {
      template = new DistributedTransactionTemplate(template.getTransactionManager());
    }
    template.setPropagationBehavior(step.propagation());
    template.setReadOnly(step.readOnly());
    // PostgreSQL's predicate locks cover whole pages, and so the rows of other levels.
    if (step.serializable() && server == Servers.MARIADB) {
      template.setIsolationLevel(ISOLATION_SERIALIZABLE);
    }
    template.executeWithoutResult(status -> {
      events.add("new " + status.isNewTransaction() + ", active "
          + TransactionSynchronizationManager.isActualTransactionActive());
      run(step.body(), suspends(step) ? place.suspended() : place);
      if (step.marksRollback()) {
        status.setRollbackOnly();
      }
    });
  }

  private interface Hook extends TransactionSynchronization {
    @Override
    default int getOrder() {
      return 0;
    }
  }

  private final class Recorder implements Hook {
    private final Program.Kind kind;
    private final Place place;
    private final Runnable write;
    private final CompletableFuture<String> outcome = new CompletableFuture<>();
    private boolean committed;

    Recorder(Program.Kind kind, Place place, Runnable write) {
      this.kind = kind;
      this.place = place;
      this.write = write;
      if (place.inService()) {
        serviceHooks.add(outcome);
      }
    }

    private void note(String event) {
      if (!place.inService()) {
        events.add(event);
      }
    }

    @Override
    public void beforeCommit(boolean readOnly) {
      note("beforeCommit " + readOnly);
      if (kind == Program.Kind.FAILING_HOOK) {
        throw new ArithmeticException();
      }
    }

    @Override
    public void beforeCompletion() {
      note("beforeCompletion");
    }

    @Override
    public void afterCommit() {
      note("afterCommit");
      committed = true;
      if (kind == Program.Kind.WRITING_HOOK) {
        place.shop()
            .transactional(one -> one.setPropagationBehavior(PROPAGATION_REQUIRES_NEW), write);
      }
    }

    @Override
    public void afterCompletion(int status) {
      note("afterCompletion " + status);
      outcome.complete("afterCommit " + committed + ", afterCompletion " + status);
    }
  }
}
