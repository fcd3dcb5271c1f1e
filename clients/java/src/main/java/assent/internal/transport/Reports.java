package assent.internal.transport;

import assent.v1.TransactionServiceOuterClass.ReportFinishedRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Reports finished branches and unused transactions. A report is sent with the next Commit to its
 * group, or is sent in the background if none follows.
 */
public final class Reports {
  /** A report waits for one to two intervals, well within finish_grace (2 s). */
  public static final Duration INTERVAL = Duration.ofMillis(125);
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  /** Longer than an election: a new leader learns a one-phase outcome only from a report. */
  private static final Duration RETRIED_FOR = Duration.ofSeconds(30);
  private static final int PER_CALL_MAX = 256;

  /** A branch, and the System.nanoTime() of its commit. */
  public record Finished(String gid, long at) {
    boolean olderThan(Duration age) {
      return System.nanoTime() - at >= age.toNanos();
    }
  }

  private final Coordinators coordinators;
  private final Map<String, Queue<Finished>> byGroup = new ConcurrentHashMap<>();

  public Reports(Coordinators coordinators) {
    this.coordinators = coordinators;
  }

  public void add(String gtrid, String gid) {
    queue(Routes.groupOf(gtrid)).add(new Finished(gid, System.nanoTime()));
  }

  /** For a request that is about to be sent. */
  public List<Finished> take(String group) {
    Queue<Finished> queue = queue(group);
    List<Finished> taken = new ArrayList<>();
    for (Finished one; taken.size() < PER_CALL_MAX && (one = queue.poll()) != null;) {
      taken.add(one);
    }
    return taken;
  }

  /** After that request has failed. */
  public void putBack(String group, List<Finished> taken) {
    taken.stream().filter(one -> !one.olderThan(RETRIED_FOR)).forEach(queue(group)::add);
  }

  /** Sends the reports that have waited for at least this long, and releases unused gtrids. */
  public void sendOlderThan(Duration age) {
    Map<String, List<String>> due = new HashMap<>();
    byGroup.forEach((group, queue) -> {
      Finished oldest = queue.peek();
      if (oldest != null && oldest.olderThan(age)) {
        due.put(group, new ArrayList<>());
      }
    });
    for (String gtrid : coordinators.ahead().takeUnused()) {
      due.computeIfAbsent(Routes.groupOf(gtrid), group -> new ArrayList<>()).add(gtrid);
    }
    due.forEach(this::send);
  }

  /** Returns when the leader has these gids. In the queue, another call could delay them. */
  public void report(String gtrid, Collection<String> gids) {
    if (!gids.isEmpty()) {
      long now = System.nanoTime();
      call(Routes.groupOf(gtrid), gids.stream().map(gid -> new Finished(gid, now)).toList(),
          List.of());
    }
  }

  /** The background task, which runs at each interval. */
  public synchronized void sendDue() {
    sendOlderThan(INTERVAL);
  }

  /** Waits for the background task and sends everything, before the client closes. */
  public synchronized void flush() {
    coordinators.ahead().expireAll();
    sendOlderThan(Duration.ZERO);
  }

  private void send(String group, List<String> unused) {
    List<Finished> finished = take(group);
    while (!finished.isEmpty() || !unused.isEmpty()) {
      int count = Math.min(unused.size(), PER_CALL_MAX);
      if (!call(group, finished, unused.subList(0, count))) {
        return;
      }
      unused = unused.subList(count, unused.size());
      finished = finished.size() == PER_CALL_MAX ? take(group) : List.of();
    }
  }

  private boolean call(String group, List<Finished> finished, List<String> unused) {
    try {
      coordinators.call(Verb.REPORT_FINISHED, group).send(ReportFinishedRequest.newBuilder()
          .addAllGids(finished.stream().map(Finished::gid).toList()).addAllUnused(unused).build(),
          TIMEOUT);
      return true;
    } catch (CallFailure failure) {
      if (failure.isTransient()) {
        putBack(group, finished);
      }
      return false;
    }
  }

  private Queue<Finished> queue(String group) {
    return byGroup.computeIfAbsent(group, key -> new ConcurrentLinkedQueue<>());
  }
}
