// The coordinators that an agent connects to: the configured ones, and group members that it has
// learned of since. This lets a group's membership change while its agents run.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "link/messages.h"

namespace assent::agent {

// Every node that welcomes an agent sends it the members' addresses. The agent also dials each
// member that no configured target reaches, and disconnects when no node lists that member any
// more.
//
// An address may have two spellings, and two links from one agent to one node would displace each
// other forever. Nodes are therefore identified by the ids in their welcomes. While a configured
// target may still turn out to be a member, no additional member is dialed. An address that reaches
// a different node than the one it was listed for is skipped until the membership changes.
//
// Not thread-safe.
class CoordinatorList {
 public:
  // The maximum number of targets besides the configured ones.
  static constexpr size_t kLearnedMax = 64;
  // The time that configured targets have to send a welcome before other members are dialed.
  static constexpr auto kSettles = std::chrono::seconds(2);
  // A shorter link outage changes nothing, because all links drop whenever the agent repeats its
  // hello.
  static constexpr auto kPatience = std::chrono::seconds(5);

  using Member = link::GroupNode;
  // The targets to connect to and disconnect from. A dropped target may be dialed again later.
  struct Change {
    std::vector<std::string> dial;
    std::vector<std::string> leave;
  };

  CoordinatorList(const std::vector<std::string>& configured, MonotonicTime now);

  // The node at `target` has welcomed this agent. `id` is its node id, or 0 if it reports none.
  Change Welcomed(const std::string& target, uint64_t id, std::vector<Member> members,
                  MonotonicTime now);
  // The node at `target`, which has welcomed this agent, reports a membership change.
  Change Told(const std::string& target, std::vector<Member> members, MonotonicTime now);
  // The link to `target` is down.
  Change Down(const std::string& target, MonotonicTime now);
  // Call periodically. Returns the deferred changes.
  Change Tick(MonotonicTime now);

 private:
  struct Node {
    bool configured = false;
    bool up = false;
    uint64_t id = 0;  // From the last welcome; 0 if there was none.
    MonotonicTime down_since{};
    std::vector<Member> members;

    // Whether the link is up, or has been down only briefly.
    bool Present(MonotonicTime now) const {
      return up || (id != 0 && now < down_since + kPatience);
    }
  };
  // The node ids that are listed for each address.
  using Listed = std::map<std::string, std::set<uint64_t>>;

  Change Weigh(MonotonicTime now);
  Listed WhoIsListed(MonotonicTime now) const;
  // Whether a configured target is known to reach this member.
  bool Covered(uint64_t id, const std::string& address, MonotonicTime now) const;
  void PutOff(MonotonicTime until) { due_ = due_ ? std::min(*due_, until) : until; }

  std::map<std::string, Node> nodes_;  // By target.
  Listed misleading_;                  // Addresses that reached a node other than the listed ones.
  const MonotonicTime settled_at_;
  std::optional<MonotonicTime> due_;
};

}  // namespace assent::agent
