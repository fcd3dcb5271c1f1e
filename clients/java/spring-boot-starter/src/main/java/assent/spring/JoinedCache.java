package assent.spring;

import assent.InvalidRequestException;
import assent.internal.transaction.ResumedJoin;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;

/** A cache as a called service sees it: with the {@link CacheWrites} of its transaction. */
final class JoinedCache implements Cache {
  private record Miss(ResumedJoin call, Object key) {}

  private final Cache target;
  private final CacheWrites writes;
  private final Supplier<ResumedJoin> calls;
  private volatile Miss lastMiss; // A put for its key stores a loaded value.

  /** {@code calls} supplies the call to which an operation belongs, or null. */
  JoinedCache(Cache cache, CacheWrites writes, Supplier<ResumedJoin> calls) {
    target = cache instanceof JoinedCache joined ? joined.target : cache;
    this.writes = writes;
    this.calls = calls;
  }

  @Override
  public String getName() {
    return target.getName();
  }

  @Override
  public Object getNativeCache() {
    return target.getNativeCache();
  }

  private CacheWrites.Written written(Object key) {
    ResumedJoin call = calls.get();
    return call == null ? null : writes.find(call, target, key);
  }

  @Override
  public ValueWrapper get(Object key) {
    CacheWrites.Written written = written(key);
    return noteResult(key, written == null ? target.get(key) : written.value());
  }

  private <T> T noteResult(Object key, T found) {
    lastMiss = found == null ? new Miss(calls.get(), key) : null;
    return found;
  }

  @Override
  @SuppressWarnings("unchecked") // Spring allows a null type.
  public <T> T get(Object key, Class<T> type) {
    CacheWrites.Written written = written(key);
    if (written == null) {
      return noteResult(key, target.get(key, type));
    }
    Object value = written.value() == null ? null : written.value().get();
    if (value != null && type != null && !type.isInstance(value)) {
      throw new IllegalStateException("the cached value is not a " + type.getName());
    }
    return noteResult(key, (T) value);
  }

  /** The cache's own loading would publish the value. */
  @Override
  @SuppressWarnings("unchecked")
  public <T> T get(Object key, Callable<T> loader) {
    ResumedJoin call = calls.get();
    if (call == null) {
      return target.get(key, loader);
    }
    ValueWrapper known = get(key);
    if (known != null) {
      return (T) known.get();
    }
    T value;
    try {
      value = loader.call();
    } catch (Exception e) {
      throw new ValueRetrievalException(key, loader, e);
    }
    writes.addLoaded(call, target, key, new SimpleValueWrapper(value));
    return value;
  }

  @Override
  public CompletableFuture<?> retrieve(Object key) {
    noteResult(key, null); // Spring puts a value only if the future reports a miss.
    CacheWrites.Written written = written(key);
    if (written == null) {
      return target.retrieve(key);
    }
    return written.value() == null ? null : CompletableFuture.completedFuture(written.value());
  }

  @Override
  @SuppressWarnings("unchecked")
  public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
    ResumedJoin call = calls.get();
    if (call == null) {
      return target.retrieve(key, loader);
    }
    Supplier<CompletableFuture<T>> load = () -> loader.get().thenApply(value -> {
      writes.addLoaded(call, target, key, new SimpleValueWrapper(value));
      return value;
    });
    CompletableFuture<?> lookup = retrieve(key);
    return lookup == null ? load.get() : lookup.thenCompose(found -> found == null ? load.get()
        : CompletableFuture.completedFuture(
            (T) (found instanceof ValueWrapper wrapper ? wrapper.get() : found)));
  }

  /** False outside a call. */
  private boolean deferEviction(Object key) {
    ResumedJoin call = calls.get();
    if (call != null) {
      writes.add(call, target, key, null);
    }
    return call != null;
  }

  @Override
  public void put(Object key, Object value) {
    ResumedJoin call = calls.get();
    if (call == null) {
      target.put(key, value);
    } else if (new Miss(call, key).equals(lastMiss)) {
      lastMiss = null;
      writes.addLoaded(call, target, key, new SimpleValueWrapper(value));
    } else {
      writes.add(call, target, key, new SimpleValueWrapper(value));
    }
  }

  @Override
  public ValueWrapper putIfAbsent(Object key, Object value) {
    ResumedJoin call = calls.get();
    if (call == null) {
      return target.putIfAbsent(key, value);
    }
    InvalidRequestException refusal = new InvalidRequestException("putIfAbsent on the cache '"
        + getName() + "' can't wait for the commit of " + call + ": use put, or call it with the "
        + "propagation NOT_SUPPORTED");
    call.state().fail(refusal);
    throw refusal;
  }

  @Override
  public void evict(Object key) {
    if (!deferEviction(key)) {
      target.evict(key);
    }
  }

  @Override
  public boolean evictIfPresent(Object key) {
    boolean present = target.evictIfPresent(key);
    deferEviction(key);
    return present;
  }

  @Override
  public void clear() {
    if (!deferEviction(CacheWrites.ALL)) {
      target.clear();
    }
  }

  @Override
  public boolean invalidate() {
    boolean present = target.invalidate();
    deferEviction(CacheWrites.ALL);
    return present;
  }
}
