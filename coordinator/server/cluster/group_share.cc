#include "coordinator/server/cluster/group_share.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/mutant.h"
#include "coordinator/core/key_home.h"

namespace assent::coordinator {
namespace {

// The interval between checks of the keys in use, and the retry delay for clients.
constexpr std::chrono::milliseconds kKeysMove{50};
// Keys per record. While more are in use, no transaction with a key begins here.
constexpr size_t kInUseMax = 1'000;

Refusal GroupsChange() {
  return {Unavailable("groups of coordinators are being added or retired: retry"),
          Reason::kNotLeader,
          static_cast<uint32_t>(kKeysMove.count()),
          {},
          {}};
}

}  // namespace

void GroupShare::Hear(const LayoutTold& told) {
  if (told.layout.number > told_.number) told_ = told.layout;
}

const GroupLayout& GroupShare::Newest() const {
  const GroupLayout& own = node_.table().state().layout;
  const GroupLayout& known = own.number > told_.number ? own : told_;
  return known.number > OnRecord().number ? known : OnRecord();
}

bool GroupShare::IsRetired() const {
  const uint32_t own = node_.table().group() ? node_.table().group()->group : 0;
  const auto closes = [own](const GroupLayout& layout) {
    return layout.number != 0 && own >= layout.open;
  };
  return (closes(Newest()) || closes(OnRecord())) && !MutantOn(Mutant::kRetiredBegins);
}

void GroupShare::GoOn() {
  const bool settled = Newest() == OnRecord() && node_.table().state().moved.in_use.empty();
  if (settled || !node_.Ready() || node_.now() < next_look_) return;
  next_look_ = node_.now() + kKeysMove;
  node_.timers().Add(next_look_);
  if (proposing_in_ == node_.term()) return;
  const KeysMoved moved{.layout = Newest(), .in_use = KeysInUse(Newest())};
  if (moved == node_.table().state().moved || moved.in_use.size() > kInUseMax) return;
  proposing_in_ = node_.term();
  node_.Propose(moved, [this] { Answered(); });
}

std::vector<std::string> GroupShare::KeysInUse(const GroupLayout& layout) const {
  std::vector<std::string> keys;
  if (MutantOn(Mutant::kMovedKeyInUse)) return keys;
  const auto add = [&](const std::string& key) {
    if (!key.empty() && HomeOf(key, layout.open) != node_.table().group()->group)
      keys.push_back(key);
  };
  for (const auto& [gtrid, live] : live_.all()) add(live.core->client_key());
  for (const auto& [gtrid, begun] : node_.table().state().begun) {
    if (!begun.aborted) add(begun.begin.client_key);
  }
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

std::optional<Answer<BeginAnswer>> GroupShare::Instead(const BeginCall& call) const {
  if (IsRetired()) return GroupsChange();
  if (call.client_key.empty()) return std::nullopt;
  // A key begun now would be missing from the pending record.
  if (Newest() != OnRecord()) return GroupsChange();
  if (HomeOf(call.client_key, OnRecord().open) != node_.table().group()->group)
    return GroupsChange();
  if (const auto known = node_.table().CommittedWith(call.client_key, call.service)) {
    return BeginAnswer{.gtrid = *known, .committed_before = true, .mode = call.mode};
  }
  return OnRecord().number == 0 ? std::nullopt : AskOldHomes(call);
}

// A replica that has reached exactly this layout knows every transaction that its group began with
// the key, however far it lags otherwise.
std::optional<Answer<BeginAnswer>> GroupShare::AskOldHomes(const BeginCall& call) const {
  for (const uint32_t group : HomesOf(call.client_key, OnRecord().count)) {
    if (group == node_.table().group()->group || MutantOn(Mutant::kOldHomeNotAsked)) continue;
    const LeftKeys* left = node_.others() == nullptr ? nullptr : node_.others()->KeysLeftIn(group);
    if (left == nullptr) return GroupsChange();
    const LeftKeys::Found found = left->Look(call.client_key, call.service);
    if (found.committed) {
      return BeginAnswer{.gtrid = *found.committed, .committed_before = true, .mode = call.mode};
    }
    const bool behind = found.layout != OnRecord().number && !MutantOn(Mutant::kOldHomeBehind);
    if (behind || found.in_use) return GroupsChange();
  }
  return std::nullopt;
}

}  // namespace assent::coordinator
