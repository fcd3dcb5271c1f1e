#include "adapters/mysql/finish/finish_memory.h"

namespace assent::adapters::mysql {

FinishRecord FinishMemory::Of(const Gid& gid) const {
  MutexLock lock(mutex_);
  auto it = branches_.find(gid);
  return it == branches_.end() ? FinishRecord{} : it->second;
}

void FinishMemory::Change(const Gid& gid, const std::function<void(FinishRecord&)>& change) {
  MutexLock lock(mutex_);
  auto [it, is_new] = branches_.try_emplace(gid);
  change(it->second);
  if (!is_new) return;
  oldest_first_.push_back(gid);
  if (oldest_first_.size() <= kCountMax) return;
  branches_.erase(oldest_first_.front());
  oldest_first_.pop_front();
}

std::vector<Finding> FinishMemory::Findings() const {
  std::vector<Finding> findings = replica_watch.Findings();
  for (Finding& finding : local_recovery.Findings()) findings.push_back(std::move(finding));
  return findings;
}

}  // namespace assent::adapters::mysql
