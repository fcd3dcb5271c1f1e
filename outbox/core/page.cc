#include "outbox/core/page.h"

#include <algorithm>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "base/mutant.h"

namespace assent::outbox {

Page::Page(std::vector<Message> rows) : rows_(std::move(rows)) {
  std::unordered_map<std::string_view, size_t> numbers;
  std::vector<bool> ended;
  for (const Message& row : rows_) {
    const auto [entry, is_first] = numbers.try_emplace(row.lane(), lanes_.size());
    const size_t lane = entry->second;
    lane_of_.push_back(lane);
    if (is_first) {
      lanes_.emplace_back();
      ended.push_back(false);
    }
    if (!row.sealed_by.empty() && !MutantOn(Mutant::kRelayIgnoresSeal)) {
      has_seals_ = true;
      ended[lane] = !MutantOn(Mutant::kRelayPassesSeal);
      if (is_first) held_.push_back(&row);
    } else if (!ended[lane]) {
      lanes_[lane].push_back(&row);
    }
  }
  for (auto& lane : lanes_) std::ranges::reverse(lane);
}

std::vector<const Message*> Page::Heads() const {
  std::vector<const Message*> heads;
  for (const auto& lane : lanes_) {
    if (MutantOn(Mutant::kRelaySendsWholeLane)) {
      heads.insert(heads.end(), lane.rbegin(), lane.rend());
    } else if (!lane.empty()) {
      heads.push_back(lane.back());
    }
  }
  return heads;
}

void Page::Advance(const Message& delivered) {
  auto& lane = LaneOf(delivered);
  if (!lane.empty()) lane.pop_back();
}

void Page::Close(const Message& failed) {
  MutantOn(Mutant::kRelayPassesFailure) ? Advance(failed) : LaneOf(failed).clear();
}

std::vector<const Message*>& Page::LaneOf(const Message& message) {
  return lanes_[lane_of_[static_cast<size_t>(&message - rows_.data())]];
}

}  // namespace assent::outbox
