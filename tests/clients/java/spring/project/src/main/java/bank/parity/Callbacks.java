package bank.parity;

import bank.transcript.Case;
import org.springframework.transaction.support.TransactionSynchronizationAdapter;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Records Spring's synchronization callbacks as events of a case. */
class Callbacks extends TransactionSynchronizationAdapter {
  private static final String[] OUTCOMES = {"committed", "rolledBack", "unknown"};

  private final Case owner;
  private final String label;

  Callbacks(Case owner, String label) {
    this.owner = owner;
    this.label = label;
  }

  /** Registers this, unless the thread is outside every transactional method. */
  void register() {
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(this);
    }
  }

  @Override
  public void suspend() {
    on("suspend");
  }

  @Override
  public void resume() {
    on("resume");
  }

  @Override
  public void beforeCommit(boolean readOnly) {
    on(readOnly ? "beforeReadOnlyCommit" : "beforeCommit");
  }

  @Override
  public void beforeCompletion() {
    on("beforeCompletion");
  }

  @Override
  public void afterCommit() {
    on("afterCommit");
  }

  @Override
  public void afterCompletion(int status) {
    on(OUTCOMES[status]);
  }

  void on(String callback) {
    owner.note(label + "." + callback);
  }
}
