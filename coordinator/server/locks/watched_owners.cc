#include "coordinator/server/locks/watched_owners.h"

#include <utility>

#include "base/mutant.h"

namespace assent::coordinator {

void WatchedOwners::Watch(const Gtrid& gtrid) {
  if (elsewhere_.insert(gtrid).second) unnamed_.push_back(gtrid);
}

void WatchedOwners::Asked(const std::vector<Gtrid>& gtrids) {
  for (const Gtrid& gtrid : gtrids) {
    if (gtrid.group != node_.table().group()->group) continue;
    asked_.insert(gtrid);
    changed_.push_back(gtrid);
  }
}

// A deposed leader would also report its successor's transactions as ended, but it can no longer
// log notes.
bool WatchedOwners::IsOver(const Gtrid& gtrid) const {
  if (live_.contains(gtrid)) return false;
  const DecisionTable::LoggedState word = node_.table().LoggedStateOf(gtrid);
  if (word == DecisionTable::LoggedState::kUnfinished) return MutantOn(Mutant::kOverAtDecision);
  return word != DecisionTable::LoggedState::kBegun;
}

void WatchedOwners::GoOn() {
  std::vector<Gtrid> over = std::exchange(changed_, {});
  std::erase_if(over, [this](const Gtrid& one) { return !IsOver(one) || asked_.erase(one) == 0; });
  node_.Note(GroupNote::Kind::kOver, over);
  if (!elsewhere_.empty() && node_.now() >= again_) {
    unnamed_.assign(elsewhere_.begin(), elsewhere_.end());
    again_ = node_.now() + kAgain;
    node_.timers().Add(again_);
  }
  node_.Note(GroupNote::Kind::kWatch, std::exchange(unnamed_, {}));
}

void WatchedOwners::OnLeadershipLost() {
  elsewhere_.clear();
  unnamed_.clear();
  asked_.clear();
  changed_.clear();
}

}  // namespace assent::coordinator
