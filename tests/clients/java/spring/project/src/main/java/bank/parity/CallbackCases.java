package bank.parity;

import bank.beans.Propagations;
import bank.beans.Work;
import bank.transcript.Case;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import java.util.List;
import javax.transaction.Synchronization;
import javax.transaction.TransactionManager;

/** Callbacks of Spring and of JTA that write or fail. */
class CallbackCases implements Cases {
  private final Propagations methods;
  private final TransactionManager jta;

  CallbackCases(Propagations methods, TransactionManager jta) {
    this.methods = methods;
    this.jta = jta;
  }

  @Override
  public void addTo(Transcript transcript) {
    for (String callback :
        List.of("beforeCommit", "beforeCompletion", "afterCommit", "committed")) {
      String name = "callback " + callback;
      transcript.add(name + " throws", c -> withSpringCallback(c, callback, Ending.RUNTIME));
      transcript.add(name + " writes",
          c -> withSpringCallback(c, callback, () -> c.write("callback")));
      transcript.add(name + " writes in REQUIRES_NEW",
          c -> withSpringCallback(c, callback,
              () -> methods.requiresNew(() -> c.write("callback"))));
    }
    transcript.add("synchronization writes",
        c -> withJtaSynchronization(c, () -> c.write("callback"), Ending.RETURN));
    transcript.add("synchronization throws",
        c -> withJtaSynchronization(c, Ending.RUNTIME, Ending.RETURN));
    transcript.add("synchronization sets rollback-only",
        c -> withJtaSynchronization(c, jta::setRollbackOnly, Ending.RETURN));
    transcript.add("synchronization at rollback",
        c -> withJtaSynchronization(c, Ending.RETURN, Ending.RUNTIME));
    transcript.add("callback in a JTA transaction that commits",
        c -> inJtaTransaction(c, jta::commit));
    transcript.add("callback in a JTA transaction that rolls back",
        c -> inJtaTransaction(c, jta::rollback));
  }

  private void withSpringCallback(Case c, String chosen, Work action) throws Exception {
    methods.required(() -> {
      c.write("inner");
      new Callbacks(c, "inner") {
        @Override
        void on(String callback) {
          super.on(callback);
          if (callback.equals(chosen)) {
            runUnchecked(action);
          }
        }
      }.register();
    });
  }

  private void withJtaSynchronization(Case c, Work before, Ending ending) throws Exception {
    methods.required(() -> {
      c.write("inner");
      new Callbacks(c, "inner").register();
      jta.getTransaction().registerSynchronization(new Synchronization() {
        @Override
        public void beforeCompletion() {
          c.note("jta.beforeCompletion");
          runUnchecked(before);
        }

        @Override
        public void afterCompletion(int status) {
          c.note("jta.afterCompletion " + status);
        }
      });
      ending.run();
    });
  }

  /** Spring did not begin this transaction, so it learns the outcome from a synchronization. */
  private void inJtaTransaction(Case c, Work end) throws Exception {
    jta.begin();
    methods.mandatory(() -> {
      new Callbacks(c, "inner").register();
      c.write("inner");
    });
    c.note("returned");
    end.run();
  }

  private static void runUnchecked(Work work) {
    try {
      work.run();
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }
}
