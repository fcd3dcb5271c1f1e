#include "coordinator/server/locks/transaction_ages.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/log/log.h"

namespace assent::coordinator {

using std::chrono::microseconds;

std::optional<MonotonicTime> TransactionAges::BegunAt(const Gtrid& gtrid) {
  if (const auto own = live_.all().find(gtrid); own != live_.all().end()) {
    return own->second.times.begun;
  }
  const auto [asked, is_new] = asked_.try_emplace(gtrid, Asked{.at = node_.now(), .begun = {}});
  if (is_new || asked->second.IsStale(node_.now())) {
    asked->second = {.at = node_.now(), .begun = {}};
    to_ask_.push_back(gtrid);
  }
  return asked->second.begun;
}

void TransactionAges::Hear(const GroupNote& note) {
  if (note.kind == GroupNote::Kind::kHowOld) return Answer(note.gtrids);
  for (size_t i = 0; i < note.gtrids.size(); ++i) {
    const auto asked = asked_.find(note.gtrids[i]);
    if (asked == asked_.end()) continue;
    asked->second.begun = node_.now() - microseconds(note.ages_us[i]);
    has_news_ = true;
  }
}

void TransactionAges::Answer(const std::vector<Gtrid>& gtrids) {
  GroupNote answer{.kind = GroupNote::Kind::kAges};
  for (const Gtrid& gtrid : gtrids) {
    if (gtrid.group != node_.table().group()->group) continue;
    const auto own = live_.all().find(gtrid);
    const Duration age =
        own == live_.all().end() ? Duration{} : node_.now() - own->second.times.begun;
    answer.gtrids.push_back(gtrid);
    answer.ages_us.push_back(
        static_cast<uint64_t>(std::chrono::duration_cast<microseconds>(age).count()));
  }
  if (!answer.gtrids.empty()) node_.Note(answer);
}

bool TransactionAges::GoOn() {
  const bool has_asked = !to_ask_.empty();
  if (has_asked) node_.Note(GroupNote::Kind::kHowOld, std::exchange(to_ask_, {}));
  if (has_asked || (look_again_ && *look_again_ <= node_.now())) {
    std::erase_if(asked_, [this](const auto& one) { return one.second.IsStale(node_.now()); });
    look_again_.reset();
    for (auto& [gtrid, asked] : asked_) {
      if (asked.begun) continue;
      const MonotonicTime due = asked.at + kPatience;
      if (due <= node_.now()) {
        LogWarning("deadlock_age_unknown",
                   {{"gtrid", ToString(gtrid)},
                    {"why", "its group has not answered in time, so it counts as the youngest"}});
        asked.begun = MonotonicTime::max();
        has_news_ = true;
      } else {
        look_again_ = std::min(look_again_.value_or(due), due);
      }
    }
    if (look_again_) node_.timers().Add(*look_again_);
  }
  return std::exchange(has_news_, false);
}

}  // namespace assent::coordinator
