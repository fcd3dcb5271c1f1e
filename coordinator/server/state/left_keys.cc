#include "coordinator/server/state/left_keys.h"

#include <algorithm>
#include <utility>

#include "coordinator/core/key_home.h"
#include "coordinator/core/scoped_key.h"

namespace assent::coordinator {
namespace {

bool HasLeft(const DecisionTable& table, const std::string& client_key) {
  const GroupLayout& layout = table.state().moved.layout;
  return layout.number != 0 && HomeOf(client_key, layout.open) != table.group()->group;
}

}  // namespace

LeftKeys::Found LeftKeys::Look(const std::string& client_key, const std::string& service) const {
  const MutexLock lock(mutex_);
  Found found{.layout = moved_.layout.number,
              .in_use = std::ranges::count(moved_.in_use, BareKey(client_key), BareKey) > 0};
  if (const Gtrid* kept = FindRepeated(committed_, client_key, service)) found.committed = *kept;
  if (!found.committed) found.committed = archived_.Repeated(client_key, service);
  return found;
}

void LeftKeys::Rebuild(const DecisionTable& table) {
  std::map<std::string, Gtrid> committed;
  std::vector<std::pair<uint64_t, std::string>> by_tick;
  for (const auto& [client_key, kept] : table.state().keys) {
    if (!HasLeft(table, client_key)) continue;
    committed.emplace(client_key, kept.gtrid);
    by_tick.emplace_back(kept.tick, client_key);
  }
  std::ranges::sort(by_tick);
  by_age_.clear();
  for (auto& one : by_tick) by_age_.push_back(std::move(one.second));
  const MutexLock lock(mutex_);
  moved_ = table.state().moved;
  committed_.swap(committed);
  archived_ = table.state().archived_keys;
}

void LeftKeys::Moved(const DecisionTable& table) {
  {
    const MutexLock lock(mutex_);
    if (moved_.layout == table.state().moved.layout) {
      moved_ = table.state().moved;
      return;
    }
  }
  Rebuild(table);
}

void LeftKeys::Committed(const DecisionTable& table, const std::string& client_key) {
  const DecisionTable::Key* kept = client_key.empty() ? nullptr : table.FindKey(client_key);
  if (kept == nullptr || !HasLeft(table, client_key)) return;
  const MutexLock lock(mutex_);
  if (committed_.emplace(client_key, kept->gtrid).second) by_age_.push_back(client_key);
}

void LeftKeys::DropExpired(const DecisionTable& table) {
  {
    // First, because the loop also drops the keys that have moved to the archive.
    const MutexLock lock(mutex_);
    archived_ = table.state().archived_keys;
  }
  for (; !by_age_.empty() && table.FindKey(by_age_.front()) == nullptr; by_age_.pop_front()) {
    const MutexLock lock(mutex_);
    committed_.erase(by_age_.front());
  }
}

}  // namespace assent::coordinator
