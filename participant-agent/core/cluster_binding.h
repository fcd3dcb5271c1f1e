// The cluster that an agent is bound to, and the current term of each of its groups. A branch may
// be opened only once, and only while its transaction's leader can still decide it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/ids.h"
#include "participant-agent/core/opened_gids.h"

namespace assent::agent {

// Not thread-safe.
class ClusterBinding {
 public:
  // `own`: the incarnation of this agent. `repin`: an operator allows one change of the cluster or
  // of the group's incarnation.
  ClusterBinding(uint64_t own, bool repin) : own_(own), repin_(repin) {}

  bool repin() const { return repin_; }
  // Whether the agent may leave its pinned group for another one. `serves`: it already serves its
  // databases under the pinned cluster's name.
  bool MayLeave(const std::string& pinned_cluster, const std::string& heard_cluster,
                bool serves) const;
  // The agent now follows another group. Discards the terms and gids of the old one.
  void Left();

  void LeaderConnected(uint64_t term, uint32_t group = 0);
  // Whether no leader of a later term is known.
  bool IsNewest(uint64_t term, uint32_t group = 0) const { return term >= TermOf(group); }

  // Whether the leader that began the transaction is still current. `group`: the pinned group
  // incarnation.
  bool IsLed(const Gtrid& gtrid, std::optional<uint64_t> group) const;
  // See OpenedGids::Open.
  OpenedGids::Verdict Open(const Gid& gid, uint64_t holder) {
    return At(gid.gtrid.group).opened.Open(gid, holder);
  }

 private:
  struct Group {
    uint64_t term = 0;  // The highest that a leader has announced.
    OpenedGids opened;
  };

  Group& At(uint32_t group) {
    return groups_.try_emplace(group, Group{.term = 0, .opened = OpenedGids(own_)}).first->second;
  }
  uint64_t TermOf(uint32_t group) const {
    const auto it = groups_.find(group);
    return it == groups_.end() ? 0 : it->second.term;
  }

  const uint64_t own_;
  bool repin_;
  std::map<uint32_t, Group> groups_;  // By number.
};

}  // namespace assent::agent
