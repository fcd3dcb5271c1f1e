#include "coordinator/core/recovery/restore.h"

#include <string>
#include <utility>

#include "base/mutant.h"

namespace assent::coordinator {

Result<DecisionTable::State> RestoredState(DecisionTable::State backup, uint64_t incarnation) {
  if (!backup.group) {
    return FailedPrecondition(
        "the backup contains no group state: the group was never bootstrapped");
  }
  const uint64_t before = backup.group->incarnation;
  if (incarnation == 0 || incarnation == before || backup.older.contains(incarnation)) {
    return InvalidArgument("group incarnation " + std::to_string(incarnation) +
                           " is invalid for a restored group: it is 0, or was used before");
  }
  if (MutantOn(Mutant::kRestoreKeepsIncarnation)) return backup;
  EndedTransactions ended = std::exchange(backup.ended, {});
  if (!ended.AllExpired() && !MutantOn(Mutant::kRestoreDropsEnded)) {
    backup.older.emplace(before, std::move(ended));
  }
  if (MutantOn(Mutant::kRestoreDropsUnfinished)) backup.unfinished.clear();
  // The voters may have progressed since the backup, so the group does not know their outcome.
  backup.begun.clear();
  backup.one_phase = {};  // Its positions are those of the old incarnation.
  backup.locks.ResetAfterRestore();
  backup.group->incarnation = incarnation;
  // A resource or an agent may have been added after the backup.
  backup.catalog.unconfirmed = true;
  backup.catalog.shrunk = false;
  backup.group->record_set = kRecordSet;
  backup.maintenance = {};
  // The databases have changed since the backup. Findings of lost commits remain.
  backup.histories.of.clear();
  for (auto& [name, resource] : backup.catalog.resources) resource.pinned = false;
  // The groups' backups are not simultaneous, so each group adopts the layout of group 0 again.
  backup.moved = {};
  // Either all groups are restored from backups, or none is.
  if (!backup.more_groups.empty()) {
    backup.more_groups = {
        {.count = backup.more_groups.back().count, .members = {}, .restored = true}};
  }
  return backup;
}

uint64_t CountDecisions(const DecisionTable::State& state) {
  uint64_t count = state.unfinished.size() + state.ended.Count();
  for (const auto& [incarnation, ended] : state.older) count += ended.Count();
  return count;
}

}  // namespace assent::coordinator
