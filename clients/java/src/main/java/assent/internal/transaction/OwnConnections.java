package assent.internal.transaction;

import assent.InvalidRequestException;
import assent.internal.branch.ConnectionSource;
import assent.internal.branch.Lease;
import assent.internal.branch.OwnBranch;
import assent.internal.values.Safeguards;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.function.BiConsumer;

/** The connections of a unit that does not share its sessions. */
record OwnConnections(Enlistments own, OutgoingCalls calls, PendingMessages messages,
    Safeguards safeguards, BiConsumer<OwnBranch, String> begin,
    BiConsumer<OwnBranch, List<String>> observer) implements Connections {
  @Override
  public OwnBranch borrow(ConnectionSource source, ConnectionSource.Login login) {
    return own.connection(source, login);
  }

  @Override
  public OwnBranch branchOn(Lease lease) {
    return own.branchOn(lease);
  }

  @Override
  public void start(OwnBranch branch, String sql) {
    own.ifWaiting(branch, () -> {
      if (own.wouldBeSecondSession(branch) && safeguards.apply("A transaction uses two "
          + "sessions of one resource, which do not see each other's changes")) {
        throw new InvalidRequestException(branch.resource() + ": the transaction already has a "
            + "session there, whose changes a second pool or connection would not see: use one "
            + "DataSource for the resource, or make the pool of a replica read-only");
      }
      begin.accept(branch, sql);
    });
  }

  @Override
  public <T> T run(OwnBranch branch, Statement statement, List<String> texts, boolean rewritable,
      OwnBranch.Call<T> call) throws SQLException {
    observer.accept(branch, texts);
    return branch.run(statement, texts, rewritable, call, command -> {
      calls.noteCommand(branch.resource(), command);
      messages.noteCommand(branch.resource(), command);
    });
  }
}
