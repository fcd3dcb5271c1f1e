#include "coordinator/server/locks/records.h"

#include <map>
#include <string>
#include <utility>

namespace assent::coordinator {
namespace {

void FillRecord(const LockChange& from, v1::LockChange* to) {
  to->set_step(static_cast<v1::LockStep>(1 + static_cast<int>(from.kind)));
  to->set_name(from.name);
  to->set_client(from.owner.client);
  to->set_number(from.owner.number);
  if (from.owner.client == 0) to->set_gtrid(ToString(from.owner.transaction));
  to->set_shared(from.shared);
  to->set_label(from.label);
}

Result<LockChange> ReadLockChange(const v1::LockChange& from) {
  if (!v1::LockStep_IsValid(from.step()) || from.step() == v1::LOCK_STEP_UNSPECIFIED) {
    return DataLoss("step " + std::to_string(from.step()) + " of a lock");
  }
  LockChange change{.kind = static_cast<LockChange::Kind>(static_cast<int>(from.step()) - 1),
                    .name = from.name(),
                    .owner = {.client = from.client(), .number = from.number()},
                    .shared = from.shared(),
                    .label = from.label()};
  if (from.client() != 0) return change;
  Result<Gtrid> gtrid = ParseGtrid(from.gtrid());
  if (!gtrid.ok()) return DataLoss(gtrid.status().message());
  change.owner.transaction = *std::move(gtrid);
  return change;
}

}  // namespace

void Write(const LockChanges& record, v1::LogRecord* to) {
  v1::LockChanges* changes = to->mutable_lock_changes();
  for (const LockChange& change : record.changes) FillRecord(change, changes->add_changes());
}

Result<LockChanges> Read(const v1::LockChanges& from) {
  LockChanges record;
  for (const v1::LockChange& one : from.changes()) {
    Result<LockChange> change = ReadLockChange(one);
    if (!change.ok()) return change.status();
    record.changes.push_back(*std::move(change));
  }
  return record;
}

void WriteLocks(const DecisionTable::State& state, v1::TableSnapshot* to) {
  for (const auto& [name, holders] : state.locks.all()) {
    for (const NamedLocks::Holder& holder : holders) {
      v1::GrantedLock* held = to->add_locks();
      FillRecord(
          {.name = name, .owner = holder.owner, .shared = holder.shared, .label = holder.label},
          held->mutable_grant());
      held->set_token(holder.token);
    }
  }
  to->set_last_lock_token(state.locks.last_token());
}

Status ReadLocks(const v1::TableSnapshot& from, DecisionTable::State* to) {
  std::map<std::string, NamedLocks::Holders> all;
  for (const v1::GrantedLock& held : from.locks()) {
    Result<LockChange> grant = ReadLockChange(held.grant());
    if (!grant.ok()) return grant.status();
    all[grant->name].push_back({.owner = std::move(grant->owner),
                                .token = held.token(),
                                .shared = grant->shared,
                                .label = std::move(grant->label)});
  }
  to->locks = NamedLocks(std::move(all), from.last_lock_token());
  return Ok();
}

}  // namespace assent::coordinator
