#include "adapters/common/current_server.h"

#include <algorithm>

namespace assent::adapters {

uint64_t CurrentServer::Reached(const std::string& instance, bool writable, MonotonicTime began) {
  if (!writable) return generation_;
  MutexLock lock(mutex_);
  if (instance != instance_) {
    if (began < latest_) return 0;  // A slow attempt from before the address moved.
    const auto server = [](const std::string& text) { return text.substr(0, text.rfind('@')); };
    if (!instance_.empty() && server(instance) != server(instance_)) {
      moved_at_ = began;
      inherited_.reset();
    }
    instance_ = instance;
    takes_rows_ = false;
    ++generation_;
  }
  latest_ = std::max(latest_, began);
  return generation_;
}

std::optional<MonotonicTime> CurrentServer::moved_at() {
  MutexLock lock(mutex_);
  return moved_at_;
}

void CurrentServer::NoteListing(MonotonicTime moved_at, const std::vector<Gid>& prepared) {
  MutexLock lock(mutex_);
  if (moved_at_ == moved_at && !inherited_) inherited_.emplace(prepared.begin(), prepared.end());
}

bool CurrentServer::MayBeInherited(const Gid& gid) {
  MutexLock lock(mutex_);
  return !inherited_ || inherited_->contains(gid);
}

}  // namespace assent::adapters
