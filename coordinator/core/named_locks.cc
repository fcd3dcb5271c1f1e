#include "coordinator/core/named_locks.h"

#include <algorithm>

#include "base/mutant.h"

namespace assent::coordinator {
namespace {

// More tokens than a group can grant between a backup and its loss. Thousands of such steps fit
// below 2^53, up to which every language represents integers exactly.
constexpr uint64_t kRestoreTokenGap = uint64_t{1} << 32;

bool IsSame(const LockOwner& a, const LockOwner& b) {
  return a.client == b.client && a.transaction == b.transaction;
}

}  // namespace

NamedLocks::NamedLocks(std::map<std::string, Holders> all, uint64_t last_token)
    : all_(std::move(all)), last_token_(last_token) {
  for (const auto& [name, holders] : all_) {
    for (const Holder& holder : holders) by_owner_.emplace(holder.owner, name);
  }
}

void NamedLocks::Apply(const LockChange& change) {
  switch (change.kind) {
    case LockChange::Kind::kGrant:
      return Grant(change);
    case LockChange::Kind::kRelease:
      return Release(change.name, change.owner);
    case LockChange::Kind::kLeaseEnded:
      return ReleaseAll(change.owner);
  }
}

void NamedLocks::Grant(const LockChange& change) {
  // Report the name even if the grant has no effect, because the proposer waits for the result.
  changed_.push_back(change.name);
  if (FindHolder(change.name, change.owner) != nullptr) return;
  const auto found = all_.find(change.name);
  if (found != all_.end() && !MayShare(found->second, change.shared) &&
      !MutantOn(Mutant::kLockGrantedUnseen)) {
    return;
  }
  if (!MutantOn(Mutant::kLockTokenReused) || last_token_ == 0) ++last_token_;
  all_[change.name].push_back({.owner = change.owner,
                               .token = last_token_,
                               .shared = change.shared,
                               .label = change.label});
  by_owner_.emplace(change.owner, change.name);
}

void NamedLocks::Release(const std::string& name, const LockOwner& owner) {
  changed_.push_back(name);
  if (by_owner_.erase({owner, name}) == 0) return;
  const auto found = all_.find(name);
  std::erase_if(found->second, [&](const Holder& holder) { return holder.owner == owner; });
  if (found->second.empty()) all_.erase(found);
}

void NamedLocks::ReleaseAll(LockOwner owner) {
  owner.number = 0;
  for (auto it = by_owner_.lower_bound({owner, ""});
       it != by_owner_.end() && IsSame(it->first, owner);) {
    const auto held = it++;
    const auto [of, name] = *held;
    Release(name, of);
  }
}

const NamedLocks::Holders* NamedLocks::Find(const std::string& name) const {
  const auto found = all_.find(name);
  return found == all_.end() ? nullptr : &found->second;
}

const NamedLocks::Holder* NamedLocks::FindHolder(const std::string& name,
                                                 const LockOwner& owner) const {
  const Holders* holders = Find(name);
  if (holders == nullptr) return nullptr;
  const auto found = std::find_if(holders->begin(), holders->end(),
                                  [&](const Holder& holder) { return holder.owner == owner; });
  return found == holders->end() ? nullptr : &*found;
}

std::vector<LockOwner> NamedLocks::Owners() const {
  std::vector<LockOwner> owners;
  for (const auto& [owner, name] : by_owner_) {
    if (owners.empty() || !IsSame(owners.back(), owner)) owners.push_back(owner);
  }
  return owners;
}

size_t NamedLocks::CountOf(const LockOwner& owner) const {
  LockOwner first = owner;
  first.number = 0;
  size_t count = 0;
  for (auto it = by_owner_.lower_bound({first, ""});
       it != by_owner_.end() && IsSame(it->first, owner); ++it) {
    ++count;
  }
  return count;
}

void NamedLocks::ResetAfterRestore() {
  for (const LockOwner& owner : Owners()) {
    if (owner.client != 0) ReleaseAll(owner);
  }
  last_token_ += kRestoreTokenGap;
}

}  // namespace assent::coordinator
