package assent.internal.transaction;

import assent.PublishedMessage;
import assent.internal.values.Screening;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** The test mode: the messages of an open unit that no rollback has undone. */
public final class PendingMessages {
  /** Either a message or a savepoint. */
  private record Entry(long serial, String resource, PublishedMessage message, String savepoint) {}

  /** It omits the savepoints that precede all messages, and so stays empty in production. */
  private final List<Entry> entries = new ArrayList<>();
  private long serials;

  public synchronized void add(PublishedMessage message) {
    entries.add(new Entry(serials++, message.resource(), message, null));
  }

  /** The current position, for {@link #undoSince}. */
  public synchronized long mark() {
    return serials;
  }

  public synchronized void undoSince(long mark) {
    entries.removeIf(entry -> entry.serial >= mark);
  }

  /** Follows the savepoints of one connection. On PostgreSQL, several may have the same name. */
  synchronized void noteCommand(String resource, Screening.Command command) {
    if (entries.isEmpty()) {
      return;
    }
    long set = entries.stream()
        .filter(entry -> entry.resource.equals(resource)
            && command.argument().equals(entry.savepoint))
        .mapToLong(Entry::serial).max().orElse(-1);
    if (command.kind() == Screening.Kind.SAVEPOINT) {
      entries.add(new Entry(serials++, resource, null, command.argument()));
    } else if (command.kind() == Screening.Kind.ROLLBACK_TO) {
      entries.removeIf(entry -> entry.resource.equals(resource) && entry.serial > set);
    } else if (command.releasesSavepoint()) {
      entries.removeIf(
          entry -> entry.resource.equals(resource) && entry.serial >= set && entry.message == null);
    }
  }

  synchronized List<PublishedMessage> list() {
    return entries.stream().map(Entry::message).filter(Objects::nonNull).toList();
  }
}
