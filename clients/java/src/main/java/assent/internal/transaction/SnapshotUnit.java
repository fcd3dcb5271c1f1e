package assent.internal.transaction;

import assent.AbortedException;
import assent.BranchOptions;
import assent.CommitProtocol;
import assent.InvalidRequestException;
import assent.OutcomeUnknownException;
import assent.internal.transport.Background;
import assent.internal.values.Checks;
import assent.internal.values.Settings;
import assent.v1.TransactionServiceOuterClass.TransactionIsolation;
import java.time.Duration;
import java.util.List;

/** A read-only transaction that sees the same global transactions in all its databases. */
public final class SnapshotUnit extends RootUnit {
  public SnapshotUnit(Cluster cluster, Settings options) {
    super(cluster, options, List.of());
    Checks.count("a snapshot's resources", options.resources().size(), 1, 64);
    if (!options.key().isEmpty() || options.protocol() != CommitProtocol.TWO_PHASE) {
      throw new InvalidRequestException("a snapshot takes no key or protocol");
    }
    own.refuseAll("a snapshot can't use a JDBC connection: read with Transaction.execute");
    agentWork.setDefaults(BranchOptions.READ_ONLY);
  }

  @Override
  TransactionIsolation isolation() {
    return TransactionIsolation.TRANSACTION_ISOLATION_SNAPSHOT;
  }

  @Override
  void open() {
    shared.reports.sendOlderThan(Duration.ZERO); // Its barrier waits for unreported branches.
    super.open();
  }

  @Override
  void complete() {
    try {
      super.complete();
    } catch (AbortedException | OutcomeUnknownException e) {
      // Commit only frees the sessions: a read that has returned is valid for any outcome.
      Background.LOG.log(System.Logger.Level.DEBUG, "a snapshot was not closed", e);
    }
  }

  @Override
  Duration commitTimeout() {
    return shared.timeouts.rollback();
  }
}
