package assent.internal.transaction;

import assent.InvalidRequestException;
import assent.PublishedMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The test mode: the messages that a test can see. */
public final class RecordedMessages {
  private RecordedMessages() {}

  public static List<PublishedMessage> list(Cluster cluster) {
    List<PublishedMessage> all = new ArrayList<>(committed(cluster));
    ofTest(cluster).ifPresent(pending -> all.addAll(pending.list()));
    return List.copyOf(all);
  }

  public static void clear(Cluster cluster) {
    committed(cluster).clear();
    ofTest(cluster).ifPresent(pending -> pending.undoSince(0));
  }

  private static List<PublishedMessage> committed(Cluster cluster) {
    if (!cluster.isInTestMode()) {
      throw new InvalidRequestException("only the test mode records messages: set "
          + "ClientOptions.testMode, or assent.test-mode in Spring");
    }
    return cluster.shared.committedMessages;
  }

  /** A framework may wrap a test in a transaction that never commits. */
  private static Optional<PendingMessages> ofTest(Cluster cluster) {
    return Optional.ofNullable(Unit.current())
        .filter(unit -> cluster.owns(unit) && unit.isDemarcatedByJta() && !unit.state.hasEnded()
            && cluster.boundary.mayBeInTransactionOfTest())
        .map(unit -> unit.state.messages());
  }
}
