package assent.internal.transport;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import assent.v1.TransactionServiceOuterClass.BeginReply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Transactions that were begun with an earlier Commit (docs/internals/protocols.md 11). Two
 * transactions have the same kind if their Begin requests are interchangeable.
 */
public final class BegunAhead {
  private static final long KEPT_NANOS = MILLISECONDS.toNanos(250);
  private static final int KINDS_MAX = 1024;

  private record Waiting(long sentAt, BeginReply reply) {}

  private final Map<Object, Deque<Waiting>> waiting = new HashMap<>();
  private final Map<Object, Long> lastCommit = new HashMap<>();
  private List<String> unused = new ArrayList<>();

  /** Null if none is waiting. */
  public synchronized BeginReply take(Object kind) {
    Deque<Waiting> ofKind = waiting.get(kind);
    Waiting newest = ofKind == null ? null : ofKind.peekLast();
    return newest != null && isRecent(newest.sentAt()) ? ofKind.removeLast().reply() : null;
  }

  /** Whether this kind recurs soon enough to use a transaction that is begun ahead. */
  public synchronized boolean recurs(Object kind) {
    return lastCommit.containsKey(kind) && isRecent(lastCommit.get(kind));
  }

  /** Notes a Commit that was sent at this System.nanoTime(); {@code next} may be null. */
  public synchronized void noteCommit(Object kind, long sentAt, BeginReply next) {
    if (lastCommit.size() >= KINDS_MAX) {
      lastCommit.clear();
    }
    lastCommit.put(kind, sentAt);
    if (next != null) {
      waiting.computeIfAbsent(kind, key -> new ArrayDeque<>()).add(new Waiting(sentAt, next));
    }
  }

  synchronized void expireAll() {
    expire(one -> true);
  }

  /** The gtrids to release. */
  synchronized List<String> takeUnused() {
    expire(one -> !isRecent(one.sentAt()));
    List<String> taken = unused;
    unused = new ArrayList<>();
    return taken;
  }

  private void expire(Predicate<Waiting> expired) {
    for (Deque<Waiting> ofKind : waiting.values()) {
      ofKind.removeIf(one -> expired.test(one) && unused.add(one.reply().getGtrid()));
    }
    waiting.values().removeIf(Deque::isEmpty);
  }

  private static boolean isRecent(long time) {
    return System.nanoTime() - time < KEPT_NANOS;
  }
}
