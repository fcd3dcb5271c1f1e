#include "participant-agent/core/replica_choice.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace assent::agent {

Duration ReplicaChoice::look_every() const {
  return std::min<Duration>(lag_max_ / 5, std::chrono::seconds(1));
}

void ReplicaChoice::Looked(size_t replica, MonotonicTime asked, std::string position,
                           const HasReplayed& has) {
  Known& known = replicas_[replica];
  known.ahead.push_back({.asked = asked, .position = std::move(position)});
  // These samples are too old to make it fresh. After a failover some may never be reached.
  while (asked - known.ahead.front().asked > lag_max_) known.ahead.pop_front();
  while (!known.ahead.empty() && has(known.ahead.front().position)) {
    known.has_all_of = known.ahead.front().asked;
    known.ahead.pop_front();
  }
}

bool ReplicaChoice::Rests(size_t replica, MonotonicTime now) const {
  const std::optional<MonotonicTime>& until = replicas_[replica].rests_until;
  return until.has_value() && now < *until;
}

bool ReplicaChoice::IsFresh(size_t replica, MonotonicTime now) const {
  const std::optional<MonotonicTime>& then = replicas_[replica].has_all_of;
  return then.has_value() && now - *then <= lag_max_;
}

std::optional<size_t> ReplicaChoice::Take(MonotonicTime now) {
  const auto rank = [this](size_t i) {
    return std::pair(replicas_[i].in_use, replicas_[i].last_turn);
  };
  std::optional<size_t> best;
  for (size_t i = 0; i < replicas_.size(); ++i) {
    if (TakesWork(i, now) && (!best.has_value() || rank(i) < rank(*best))) best = i;
  }
  if (best.has_value()) {
    ++replicas_[*best].in_use;
    replicas_[*best].last_turn = ++turns_;
  }
  return best;
}

void ReplicaChoice::Release(size_t replica) {
  ASSENT_CHECK(replicas_[replica].in_use > 0);
  --replicas_[replica].in_use;
}

}  // namespace assent::agent
