#include "outbox/core/lanes.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"

namespace assent::outbox {

const std::string& Lanes::NameOf(const Message& message) {
  return MutantOn(Mutant::kRelaySendsWholeLane) ? message.row.id : message.lane();
}

Lanes::Sealed Lanes::Load(std::vector<Message> rows, MonotonicTime now) {
  ++loads_;
  latest_loaded_ = 0;
  Sealed sealed;
  std::set<std::string> ended;
  for (Message& row : rows) {
    if (ended.contains(NameOf(row))) continue;
    if (!row.sealed_by.empty() && !MutantOn(Mutant::kRelayIgnoresSeal)) {
      sealed.any = true;
      if (!MutantOn(Mutant::kRelayPassesSeal)) ended.insert(NameOf(row));
      if (!lanes_.contains(NameOf(row))) sealed.heads.push_back(std::move(row));
      continue;
    }
    const auto [entry, is_new] = lanes_.try_emplace(NameOf(row));
    Lane& lane = entry->second;
    if (!is_new && lane.load != loads_) continue;
    lane.rows.push_back(std::move(row));
    if (!is_new) continue;
    lane.load = loads_;
    lane.loaded_at = now;
    ++latest_loaded_;
    MakeReady(lane);
  }
  latest_left_ = latest_loaded_;
  return sealed;
}

std::vector<const Message*> Lanes::Heads() const {
  std::vector<const Message*> heads;
  heads.reserve(lanes_.size());
  for (const auto& [name, lane] : lanes_) heads.push_back(&lane.rows.front());
  return heads;
}

void Lanes::MakeReady(Lane& lane) {
  ready_[static_cast<size_t>(AttemptOf(lane.rows.front()))].push_back(&lane);
}

const Message* Lanes::Start(Attempt attempt, bool newest, MonotonicTime now) {
  std::deque<Lane*>& ready = ready_[static_cast<size_t>(attempt)];
  Lane& lane = newest ? *ready.back() : *ready.front();
  newest ? ready.pop_back() : ready.pop_front();
  lane.in_flight = true;
  lane.started_at = now;
  ++in_flight_[static_cast<size_t>(attempt)];
  return &lane.rows.front();
}

MonotonicTime Lanes::StartOf(const Message& message) const {
  return lanes_.at(NameOf(message)).started_at;
}

Lanes::Map::iterator Lanes::End(const Message& message) {
  const auto lane = lanes_.find(NameOf(message));
  ASSENT_CHECK(lane != lanes_.end() && lane->second.in_flight);
  lane->second.in_flight = false;
  --in_flight_[static_cast<size_t>(AttemptOf(message))];
  return lane;
}

void Lanes::Advance(const Message& message) {
  const auto lane = End(message);
  lane->second.rows.pop_front();
  if (lane->second.rows.empty()) {
    Erase(lane);
  } else {
    MakeReady(lane->second);
  }
}

void Lanes::Close(const Message& message) {
  if (MutantOn(Mutant::kRelayPassesFailure)) return Advance(message);
  Erase(End(message));
}

Lanes::Map::iterator Lanes::Erase(Map::iterator lane) {
  if (lane->second.load == loads_) --latest_left_;
  return lanes_.erase(lane);
}

MonotonicTime Lanes::Forget(MonotonicTime loaded_by) {
  for (std::deque<Lane*>& ready : ready_)
    std::erase_if(ready, [&](const Lane* lane) { return lane->loaded_at <= loaded_by; });
  MonotonicTime oldest = MonotonicTime::max();
  for (auto next = lanes_.begin(); next != lanes_.end();) {
    Lane& lane = next->second;
    if (lane.loaded_at > loaded_by) {
      oldest = std::min(oldest, lane.loaded_at);
    } else if (lane.in_flight) {
      lane.rows.resize(1);
    } else {
      next = Erase(next);
      continue;
    }
    ++next;
  }
  return oldest;
}

}  // namespace assent::outbox
