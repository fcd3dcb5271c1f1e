package assent.spring;

import assent.internal.transaction.Cluster;
import assent.internal.transaction.Demarcated;
import assent.internal.transaction.ResumedJoin;
import assent.internal.transaction.UnitState.Phase;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.cache.Cache;
import org.springframework.cache.Cache.ValueWrapper;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.transaction.support.TransactionSynchronization;

/** Keeps the cache writes of called services until their transactions commit. */
final class CacheWrites {
  /** The key that stands for a whole cache. */
  static final Object ALL = new Object();

  /** The value that a transaction has written for a key, or null after an eviction. */
  record Written(ValueWrapper value) {}

  /** A manager may return a new object for each use of a cache, so only its name is stable. */
  private record Slot(String cache, Object key) {}

  /** The method is null outside a transactional one. */
  private record Write(Cache cache, Object key, ValueWrapper value, String tenant, ResumedJoin call,
      Demarcated method) {
    boolean isUndone() {
      return call.isUndone() || method != null && method.phase() == Phase.ABORTED;
    }

    void evict() {
      if (key == ALL) {
        cache.invalidate();
      } else {
        cache.evictIfPresent(key);
      }
    }

    void complete(int status) {
      if (isUndone() || status == TransactionSynchronization.STATUS_ROLLED_BACK) {
        return;
      }
      if (value != null && status == TransactionSynchronization.STATUS_COMMITTED) {
        cache.put(key, value.get());
      } else {
        evict(); // Eviction is also correct for an unknown outcome.
      }
    }
  }

  /** The writes of one transaction. */
  private static final class Pending {
    private record Entry(int number, Write write, Entry previous) {}

    private final Map<Slot, Entry> latest = new HashMap<>();
    private int added;
    private int completed;

    synchronized Pending add(Write write) {
      latest.compute(new Slot(write.cache.getName(), write.key),
          (slot, previous) -> new Entry(++added, write, previous));
      return this;
    }

    /** Returns null after the last completion. */
    synchronized Pending completeOne() {
      return ++completed == added ? null : this;
    }

    /** Null if no write affects the key. */
    synchronized Write find(String cache, Object key) {
      Entry own = kept(new Slot(cache, key));
      Entry cleared = kept(new Slot(cache, ALL));
      Entry last = own == null || cleared != null && cleared.number > own.number ? cleared : own;
      return last == null ? null : last.write;
    }

    private Entry kept(Slot slot) {
      Entry entry = latest.get(slot);
      while (entry != null && entry.write.isUndone()) {
        entry = entry.previous;
      }
      return entry;
    }
  }

  private final Map<Object, Pending> transactions = new ConcurrentHashMap<>();
  private final Cluster cluster;
  private final DeferredHooks hooks;

  CacheWrites(Cluster cluster, DeferredHooks hooks) {
    this.cluster = cluster;
    this.hooks = hooks;
  }

  /**
   * A null value evicts the key. Where Spring would write now, the old entry is evicted now: a
   * separate transaction may have made it stale, and the caller may learn of the commit before this
   * service.
   */
  void add(ResumedJoin call, Cache cache, Object key, ValueWrapper value) {
    Demarcated method = SpringTransaction.runningIn(call);
    Write write = new Write(cache, key, value, cluster.tenant(), call, method);
    if (!wouldWait(cache, method)) {
      write.evict();
    }
    transactions.compute(call.hookQueue(),
        (same, known) -> Objects.requireNonNullElseGet(known, Pending::new).add(write));
    hooks.afterOutcome(call, status -> {
      transactions.computeIfPresent(call.hookQueue(), (same, pending) -> pending.completeOne());
      write.complete(status);
    });
  }

  /**
   * For a value that was loaded after a miss. No lock protects it, so at the commit it could
   * replace a newer one. It is stored now or never, unless the application's cache waits anyway.
   */
  void addLoaded(ResumedJoin call, Cache cache, Object key, ValueWrapper value) {
    if (wouldWait(cache, SpringTransaction.runningIn(call))) {
      add(call, cache, key, value);
    } else if (call.hasReadAsOrdinaryRequest() && !transactions.containsKey(call.hookQueue())) {
      cache.put(key, value.get());
    } else {
      add(call, cache, key, null);
    }
  }

  /** Whether Spring itself would postpone a write until the commit. */
  private static boolean wouldWait(Cache cache, Demarcated method) {
    return method != null && Libraries.HAS_CACHE_DECORATORS
        && cache instanceof TransactionAwareCacheDecorator;
  }

  /** Null if the lookup must go to the underlying cache. */
  Written find(ResumedJoin call, Cache cache, Object key) {
    Pending pending = transactions.get(call.hookQueue());
    Write write = pending == null ? null : pending.find(cache.getName(), key);
    if (write == null) {
      return null;
    }
    // Another manager's cache, or another tenant's, may have the same name. A miss is always safe.
    boolean same = write.cache.getNativeCache() == cache.getNativeCache()
        && Objects.equals(write.tenant, cluster.tenant());
    return new Written(same ? write.value : null);
  }
}
