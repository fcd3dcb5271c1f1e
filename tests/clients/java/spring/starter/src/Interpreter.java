import static org.springframework.transaction.TransactionDefinition.ISOLATION_SERIALIZABLE;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import assent.AbortedException;
import assent.AssentClient;
import assent.TransactionOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs a program, and records all that the application can observe. */
final class Interpreter {
  record Transcript(List<String> events, List<Integer> accounts, List<Integer> items) {}

  private static final TransactionOptions ONCE = TransactionOptions.DEFAULT.retryFor(Duration.ZERO);

  private final Shop shop;
  private final Servers server;
  private final List<String> events = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> hooksDone = new CompletableFuture<>();
  private int debits;

  private Interpreter(Shop shop, Servers server) {
    this.shop = shop;
    this.server = server;
  }

  static Transcript run(Program program, Shop shop, Servers server) {
    server.reset();
    Interpreter interpreter = new Interpreter(shop, server);
    String outcome = "returned";
    try {
      interpreter.enter(program);
    } catch (RuntimeException e) {
      outcome = name(e instanceof CompletionException ? e.getCause() : e);
    }
    interpreter.hooksDone.join();
    interpreter.events.add(outcome);
    return new Transcript(interpreter.events, server.amounts("shop_account"),
        server.amounts("shop_item"));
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
      run(program.steps(), 0);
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

  /** Each level of suspension has rows of its own, so that a program never waits for itself. */
  private void run(List<Program.Step> steps, int level) {
    for (Program.Step step : steps) {
      try {
        run(step, level);
      } catch (RuntimeException e) {
        if (!step.caught() || mayLeaveFailedTransaction(step, e)) {
          throw e;
        }
        events.add("caught " + name(e));
      }
    }
  }

  /** Plain Spring would report the commit of a failed PostgreSQL transaction. Assent throws. */
  private boolean mayLeaveFailedTransaction(Program.Step step, RuntimeException error) {
    boolean isolated = step.kind() == Program.Kind.CALL
        && (suspends(step) || step.propagation() == PROPAGATION_NESTED);
    return server == Servers.POSTGRESQL && !isolated && !(error instanceof ArithmeticException);
  }

  private static boolean suspends(Program.Step step) {
    return step.propagation() == PROPAGATION_REQUIRES_NEW
        || step.propagation() == PROPAGATION_NOT_SUPPORTED;
  }

  private void run(Program.Step step, int level) {
    int id = 2 * level + step.row();
    JdbcTemplate jdbc = step.inStock() ? shop.stock : shop.orders;
    String table = step.inStock() ? "shop_item" : "shop_account";
    switch (step.kind()) {
      case ENTITY_DEBIT -> debit(step.inStock(), id, 1 + debits++ % 5);
      case ENTITY_READ -> events.add("entity " + debit(step.inStock(), id, 0));
      case ENTITY_OVERDRAFT -> debit(step.inStock(), id, 1000);
      case FLUSH -> List.of(false, true).forEach(inStock -> shop.entities(inStock).flush());
      case SQL_DEBIT -> jdbc.update("UPDATE " + table + " SET amount = amount - ? WHERE id = ?",
          1 + debits++ % 5, id);
      case SQL_READ -> events.add("sql "
          + jdbc.queryForObject("SELECT amount FROM " + table + " WHERE id = ?", int.class, id));
      case SQL_DUPLICATE -> jdbc.update("INSERT INTO " + table + " VALUES (?, 0)", id);
      case THROW -> throw new ArithmeticException();
      case HOOKS, FAILING_HOOK, WRITING_HOOK -> TransactionSynchronizationManager
          .registerSynchronization(new Recorder(step.kind(), () -> jdbc.update(
              "UPDATE " + table + " SET amount = amount - 1 WHERE id = " + (Servers.ROWS - 1))));
      case CALL -> call(step, level);
      default -> throw new AssertionError(step);
    }
  }

  private int debit(boolean inStock, int id, int amount) {
    return inStock ? (shop.item(id).amount -= amount) : (shop.account(id).amount -= amount);
  }

  private void call(Program.Step step, int level) {
    TransactionTemplate template = shop.template();
    template.setPropagationBehavior(step.propagation());
    template.setReadOnly(step.readOnly());
    // PostgreSQL's predicate locks cover whole pages, and so the rows of other levels.
    if (step.serializable() && server == Servers.MARIADB) {
      template.setIsolationLevel(ISOLATION_SERIALIZABLE);
    }
    template.executeWithoutResult(status -> {
      events.add("new " + status.isNewTransaction() + ", active "
          + TransactionSynchronizationManager.isActualTransactionActive());
      run(step.body(), suspends(step) ? level + 1 : level);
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
    private final Runnable write;

    Recorder(Program.Kind kind, Runnable write) {
      this.kind = kind;
      this.write = write;
    }

    @Override
    public void beforeCommit(boolean readOnly) {
      events.add("beforeCommit " + readOnly);
      if (kind == Program.Kind.FAILING_HOOK) {
        throw new ArithmeticException();
      }
    }

    @Override
    public void beforeCompletion() {
      events.add("beforeCompletion");
    }

    @Override
    public void afterCommit() {
      events.add("afterCommit");
      if (kind == Program.Kind.WRITING_HOOK) {
        shop.transactional(one -> one.setPropagationBehavior(PROPAGATION_REQUIRES_NEW), write);
      }
    }

    @Override
    public void afterCompletion(int status) {
      events.add("afterCompletion " + status);
    }
  }
}
