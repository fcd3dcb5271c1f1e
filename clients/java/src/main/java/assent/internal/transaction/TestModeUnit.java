package assent.internal.transaction;

import assent.AbortedException;
import assent.HeuristicException;
import assent.internal.branch.OwnBranch;
import assent.internal.values.Settings;
import java.util.List;
import java.util.UUID;

/** A transaction or join of the test mode. Its connections commit one after another. */
public final class TestModeUnit extends RootUnit {
  private volatile boolean standsIn;

  public TestModeUnit(Cluster cluster, Settings options) {
    super(cluster, options, List.of());
  }

  /** Work that has its own transaction in production is about to run in this one. */
  void standInForAnother() {
    standsIn = true;
  }

  @Override
  void beginAtFirstUse(OwnBranch branch, String sql) {
    if (isLocalFirst() && isUnused()) {
      super.beginAtFirstUse(branch, sql);
    } else {
      checkAsInProduction();
      branch.beginUnpromoted(true);
    }
  }

  private void checkAsInProduction() {
    if (!standsIn) {
      checkPromotable();
    }
  }

  @Override
  void ensureBegun() {
    if (state.gtrid.isEmpty()) {
      checkAsInProduction();
      state.gtrid = "test-" + UUID.randomUUID();
    }
  }

  @Override
  void commitLocalTransactions() {
    List<OwnBranch> used = own.used();
    for (OwnBranch branch : used) {
      AbortedException failure = branch.commitUnpromoted();
      if (failure != null && branch == used.get(0)) {
        failCommit(failure);
      } else if (failure != null) {
        throw new HeuristicException("the test mode is not atomic: " + used.get(0).resource()
            + " has committed, and then " + failure.getMessage(), state.gtrid, false, failure);
      }
    }
    shared.committedMessages.addAll(state.messages().list());
  }
}
