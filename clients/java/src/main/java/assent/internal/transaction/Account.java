package assent.internal.transaction;

import assent.internal.values.Checks;
import assent.internal.values.Receipt;
import assent.v1.TransactionServiceOuterClass.CallAccount;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * A caller's record of its collected calls (docs/internals/resumed-joins.md). It sends nothing, and
 * any thread may use it.
 */
public final class Account {
  /** The leader's limit. A missing entry can only abort the transaction. */
  private static final int ENTRIES_MAX = 10_000;

  private enum Fate { RUNNING, KEPT, UNDONE, UNANSWERED }

  /**
   * The attributes that a retry shares with the first attempt.
   *
   * @param key the idempotency key, or empty
   * @param body supplies a digest of the body when the call ends, or null if none was sent
   */
  public record Request(String method, String url, String key, Supplier<String> body) {
    /** Without the user and the query, which may be secret. */
    @Override
    public String toString() {
      return Checks.shown(
          method + " " + url.replaceFirst("[?#].*", "").replaceFirst("//[^/]*@", "//"), 200);
    }
  }

  /** The numbers of calls that had begun, and that had ended, at a savepoint. */
  record Position(int begun, int ended) {}

  /** One collected call. */
  public final class Entry {
    private final String id = UUID.randomUUID().toString();
    private final int number = entries.size();
    private final Request request;
    private Fate fate = Fate.RUNNING;
    private Receipt receipt;
    private boolean acknowledged;
    private String body;
    private Entry earlierAttempt;

    private Entry(Request request) {
      this.request = request;
      acknowledged = List.of("GET", "HEAD").contains(request.method());
    }

    public String id() {
      return id;
    }

    public boolean isRunning() {
      synchronized (Account.this) {
        return fate == Fate.RUNNING;
      }
    }

    public boolean isKept() {
      synchronized (Account.this) {
        return fate == Fate.KEPT;
      }
    }

    /** Declares that the application handles a failure, also of earlier attempts. */
    public void acknowledge() {
      synchronized (Account.this) {
        if (fate != Fate.KEPT) {
          acknowledged = true;
          acknowledgeEarlierAttempts();
        }
      }
    }

    /** The application does not get the reply, even if one has arrived or arrives later. */
    public void lose() {
      synchronized (Account.this) {
        if (fate == Fate.RUNNING) {
          end(Fate.UNANSWERED);
        } else if (fate == Fate.KEPT) {
          fate = Fate.UNANSWERED;
        }
      }
    }

    private void end(Fate how) {
      fate = how;
      ended.add(this);
      if (!request.key().isEmpty()) {
        body = request.body().get();
        earlierAttempt =
            lastAttempts.put(List.of(request.key(), request.method(), request.url()), this);
      }
    }

    private void acknowledgeEarlierAttempts() {
      for (Entry one = earlierAttempt; one != null; one = one.earlierAttempt) {
        one.acknowledged |= one.body == null || one.body.equals(body);
      }
    }

    private boolean hasEffects() {
      return receipt != null && receipt.effects();
    }

    @Override
    public String toString() {
      return request.toString();
    }
  }

  private final List<Entry> entries = new ArrayList<>();
  private final List<Entry> ended = new ArrayList<>();
  private final Map<List<String>, Entry> lastAttempts = new HashMap<>();

  synchronized Entry begin(Request request) {
    Entry entry = new Entry(request);
    entries.add(entry);
    return entry;
  }

  /** Returns false for a successful reply without a receipt. The receipt may be null. */
  synchronized boolean noteReply(Entry entry, int status, Receipt receipt) {
    if (entry.fate != Fate.RUNNING) {
      return true;
    }
    entry.receipt = receipt;
    // A filter or a proxy can turn the reply of a successful join into a server error.
    entry.end(receipt != null && receipt.undone() ? Fate.UNDONE
        : receipt == null || status >= 500 ? Fate.UNANSWERED : Fate.KEPT);
    if (entry.fate == Fate.KEPT) {
      entry.acknowledgeEarlierAttempts();
    }
    entry.acknowledged |= receipt == null && status / 100 == 3 && status != 304;
    return receipt != null || status >= 300;
  }

  synchronized Optional<Entry> lastEnded() {
    return ended.isEmpty() ? Optional.empty() : Optional.of(ended.getLast());
  }

  synchronized boolean isEmpty() {
    return entries.isEmpty();
  }

  synchronized boolean hasReceipts() {
    return entries.stream().anyMatch(entry -> entry.fate == Fate.KEPT);
  }

  synchronized Position position() {
    return new Position(entries.size(), ended.size());
  }

  /** Acknowledges the calls since then. Returns one whose effects remain, if there is any. */
  synchronized Optional<Entry> rollBackTo(Position savepoint) {
    List<Entry> since = ended.subList(savepoint.ended(), ended.size());
    since.forEach(entry -> entry.acknowledged |= entry.number >= savepoint.begun());
    return since.stream().filter(Entry::hasEffects).findFirst();
  }

  synchronized boolean hasEffects() {
    return entries.stream().anyMatch(Entry::hasEffects);
  }

  /** Why the work must not commit, if a failure has been ignored. */
  synchronized Optional<String> ignoredFailure() {
    return entries.stream().filter(entry -> entry.fate != Fate.KEPT && !entry.acknowledged)
        .findFirst().map(entry -> "the call " + entry
            + (entry.fate == Fate.UNDONE ? " has failed" : " has got no receipt")
            + ", and the application has not acknowledged that: let the error end the "
            + "transaction, retry with the same Idempotency-Key, or call acknowledge");
  }

  /** An undone join keeps no receipt, and acknowledges all its calls. */
  synchronized CallAccount encode(boolean undone) {
    CallAccount.Builder account = CallAccount.newBuilder();
    Set<String> receipts = new LinkedHashSet<>();
    for (Entry entry : entries) {
      if (entry.fate == Fate.KEPT) {
        receipts.add(entry.receipt.joinId());
      } else if ((undone || entry.acknowledged) && account.getAcknowledgedCount() < ENTRIES_MAX) {
        account.addAcknowledged(entry.id);
      }
      account.setUnanswered(account.getUnanswered() || entry.fate == Fate.UNANSWERED);
    }
    receipts.stream().limit(undone ? 0 : ENTRIES_MAX).forEach(account::addReceipts);
    return account.build();
  }
}
