#include "participant-agent/core/cluster_binding.h"

#include <algorithm>

#include "base/mutant.h"

namespace assent::agent {

bool ClusterBinding::MayLeave(const std::string& pinned_cluster, const std::string& heard_cluster,
                              bool serves) const {
  if (MutantOn(Mutant::kRepinUnasked)) return true;
  return repin_ && (!serves || pinned_cluster == heard_cluster);
}

void ClusterBinding::Left() {
  repin_ = false;
  groups_.clear();
}

void ClusterBinding::LeaderConnected(uint64_t term, uint32_t group) {
  Group& its = At(group);
  its.term = std::max(its.term, term);
  its.opened.EpochBegan(its.term);
}

bool ClusterBinding::IsLed(const Gtrid& gtrid, std::optional<uint64_t> group) const {
  if (MutantOn(Mutant::kOldEpochOpened)) return true;
  // A transaction of a past group incarnation will never be decided, however high its epoch.
  return group.value_or(gtrid.incarnation) == gtrid.incarnation &&
         gtrid.epoch >= TermOf(gtrid.group);
}

}  // namespace assent::agent
