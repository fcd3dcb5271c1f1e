#include "adapters/common/promoted_names.h"

namespace assent::adapters {

void PromotedNames::Add(const std::string& name, const Gid& gid) {
  MutexLock lock(mutex_);
  if (!gids_.emplace(name, gid).second) return;
  names_[gid] = name;
  oldest_first_.push_back(name);
  if (oldest_first_.size() <= kCountMax) return;
  names_.erase(gids_.extract(oldest_first_.front()).mapped());
  oldest_first_.pop_front();
}

std::optional<Gid> PromotedNames::GidOf(const std::string& name) const {
  MutexLock lock(mutex_);
  const auto found = gids_.find(name);
  return found == gids_.end() ? std::nullopt : std::optional(found->second);
}

std::string PromotedNames::NameOf(const Gid& gid) const {
  MutexLock lock(mutex_);
  const auto found = names_.find(gid);
  return found == names_.end() ? "" : found->second;
}

}  // namespace assent::adapters
