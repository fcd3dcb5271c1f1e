package assent.internal.values;

import java.util.Objects;
import java.util.stream.Stream;

/** Walks the causes of an exception. */
public final class Causes {
  private static final int DEPTH_MAX = 32; // A chain may be a cycle.

  private Causes() {}

  /** The exception and its causes, outermost first. Empty for null. */
  public static Stream<Throwable> of(Throwable error) {
    return Stream.iterate(error, Objects::nonNull, Throwable::getCause).limit(DEPTH_MAX);
  }

  /** The outermost one of this type, or null. */
  public static <T> T find(Throwable error, Class<T> type) {
    return of(error).filter(type::isInstance).map(type::cast).findFirst().orElse(null);
  }

  /** Whether any of their messages contains the text. */
  public static boolean mention(Throwable error, String text) {
    return of(error).anyMatch(one -> one.getMessage() != null && one.getMessage().contains(text));
  }
}
