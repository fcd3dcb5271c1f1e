#include "tests/simulation/system/survivor.h"

#include <utility>

#include "coordinator/core/recovery/proven_state.h"
#include "txlog/replicated/members.h"

namespace assent::simulation {
namespace {

class IdleExecutor final : public txlog::Executor {
 public:
  void Run(std::function<void()>) override {}
};

}  // namespace

std::optional<coordinator::DecisionTable::State> ReadSurvivor(
    World& world, txlog::Disk& disk, const txlog::LogStoreOptions& options) {
  SystemChecker& checker = world.checker.Of(0);
  IdleExecutor spares;
  txlog::Recovered found;
  const auto store = txlog::LogStore::Open(
      disk, options, spares, [](const Status&) {}, &found);
  if (!store.ok()) {
    checker.Wrong("the survivor's log can't be read: " + store.status().ToString());
    return std::nullopt;
  }
  coordinator::DecisionTable::State snapshot;
  if (found.snapshot) {
    snapshot = *world.codec.DecodeState(txlog::UnpackSnapshot(found.snapshot->state)->state);
  }
  // The commit mark is not forced, and older versions do not write it.
  const txlog::Index mark = world.timeline.Chance(500) ? checker.applied(options.node_id) : 0;
  txlog::Index committed = 0;
  std::vector<coordinator::LoggedRecord> records;
  for (const txlog::Entry& entry : found.entries) {
    if (entry.index <= mark && checker.IsApplied(entry.index, entry.term)) committed = entry.index;
    if (entry.type != txlog::EntryType::kRecord) continue;
    records.push_back({entry.index, entry.term, *world.codec.Decode(entry.payload)});
  }
  coordinator::ProvenState proven =
      coordinator::ProveState(std::move(snapshot), records, committed);
  for (const coordinator::LoggedRecord& one : records) {
    if (one.index > proven.committed || checker.IsApplied(one.index, one.term)) continue;
    checker.Wrong("the offline backup takes entry " + std::to_string(one.index) + " as committed");
  }
  if (!proven.state.group || proven.state.group->incarnation == 0) return std::nullopt;
  return std::move(proven.state);
}

}  // namespace assent::simulation
