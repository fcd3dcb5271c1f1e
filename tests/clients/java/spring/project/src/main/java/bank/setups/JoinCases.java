package bank.setups;

import assent.AssentClient;
import bank.beans.Boundary;
import bank.beans.CalledService;
import bank.beans.Propagations;
import bank.beans.Work;
import bank.transcript.Case;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import org.springframework.transaction.support.TransactionSynchronizationAdapter;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Transactional methods in a service that has joined its caller's transaction. */
public class JoinCases implements Cases {
  private static final Work SUCCEED = () -> {};
  private static final Work FAIL = () -> {
    throw new IllegalArgumentException();
  };

  private final Propagations methods;
  private final Boundary service;

  JoinCases(Propagations methods, AssentClient assent) {
    this.methods = methods;
    this.service = new CalledService(assent);
  }

  @Override
  public void addTo(Transcript transcript) {
    transcript.add("join commits",
        c -> caller(c, () -> methods.mandatory(() -> c.write("joined")), SUCCEED));
    transcript.add("join, caller fails",
        c -> caller(c, () -> methods.required(() -> c.write("joined")), FAIL));
    transcript.add("join fails", c -> caller(c, () -> writeAndFail(c), SUCCEED));
    transcript.add("join catches a failure",
        c -> caller(c, () -> c.catching(() -> writeAndFail(c)), SUCCEED));
    transcript.add("join with REQUIRES_NEW, caller fails",
        c -> caller(c, () -> methods.required(() -> {
          c.write("joined");
          methods.requiresNew(() -> c.write("inner"));
          c.write("after");
        }), FAIL));
    transcript.add("join with a callback",
        c -> caller(c, () -> methods.required(() -> writeBeforeCommit(c)), SUCCEED));
  }

  private void caller(Case c, Work joined, Work ending) throws Exception {
    methods.required(() -> {
      c.write("caller");
      c.catching(() -> service.call(joined));
      ending.run();
    });
  }

  private void writeAndFail(Case c) throws Exception {
    methods.required(() -> {
      c.write("joined");
      FAIL.run();
    });
  }

  private static void writeBeforeCommit(Case c) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronizationAdapter() {
          @Override
          public void beforeCommit(boolean readOnly) {
            c.write("callback");
          }
        });
  }
}
