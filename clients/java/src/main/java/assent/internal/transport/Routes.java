package assent.internal.transport;

import io.grpc.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Chooses the coordinator for each call. The group null stands for any group's leader. */
public final class Routes {
  /** Also manages named locks and snapshots. */
  public static final String FIRST_GROUP = "0000";
  static final int NODES_MAX = 16;
  /** With several groups, transactions begin at each node in turn, for this long. */
  private static final Duration TURN = Duration.ofMillis(250);
  /** A node that did not answer is tried last for this long. */
  private static final Duration AVOIDED = Duration.ofSeconds(10);

  private final List<Address> addresses; // The configured ones, then advertised ones.
  private final int configured;
  private final Map<String, Address> leaders = new HashMap<>();
  private final Map<Address, Deadline> avoided = new HashMap<>();
  private Address current;
  private boolean severalGroups;
  private Deadline turnEnds = Deadlines.after(Duration.ZERO);

  Routes(List<Address> addresses) {
    this.addresses = new ArrayList<>(new LinkedHashSet<>(addresses));
    configured = this.addresses.size();
    current = addresses.get(0);
  }

  public static String groupOf(String gtrid) {
    String[] fields = gtrid.split("\\.");
    return fields.length == 5 ? fields[2] : FIRST_GROUP;
  }

  synchronized Address first(String group) {
    if (group == null && severalGroups && turnEnds.isExpired()) {
      turnEnds = Deadlines.after(TURN);
      current = after(current, null, Set.of());
    }
    return severalGroups ? leaders.getOrDefault(group, current) : current;
  }

  synchronized boolean knows(Address address) {
    return addresses.contains(address);
  }

  synchronized void answered(String group, Address address, int groups) {
    avoided.remove(address);
    severalGroups |= groups > 1 || group != null && !group.equals(FIRST_GROUP);
    if (group != null) {
      leaders.put(group, address);
    }
    if (group == null || !severalGroups) {
      current = address;
    }
  }

  /**
   * Returns the node to try next: one that was not tried, if any is left. An advertised address may
   * be unreachable from here, so it can't take precedence twice in a round.
   */
  synchronized Address failed(Address address, CallFailure failure, Set<Address> tried) {
    Address hint = Address.parseOrNull(failure.detail().getLeader());
    if (hint != null && !addresses.contains(hint)) {
      addresses.add(hint);
      if (addresses.size() > configured + NODES_MAX) {
        avoided.remove(addresses.remove(configured));
      }
    }
    Address next = after(address, hint, tried);
    if (!failure.answered()) {
      avoided.put(address, Deadlines.after(AVOIDED));
      leaders.replaceAll((group, leader) -> leader.equals(address) ? next : leader);
      if (current.equals(address)) {
        current = next;
      }
    }
    return next;
  }

  private Address after(Address address, Address hint, Set<Address> tried) {
    List<Address> nodes = new ArrayList<>(addresses);
    Collections.rotate(nodes, -(nodes.indexOf(address) + 1));
    return Collections.min(nodes, Comparator.<Address, Boolean>comparing(tried::contains)
        .thenComparing(node -> avoided.containsKey(node) && !avoided.get(node).isExpired())
        .thenComparing(node -> !node.equals(hint)));
  }
}
