#include "adapters/mysql/branch/prepared_quota.h"

#include <sys/socket.h>

namespace assent::adapters::mysql {

bool PreparedQuota::Park(int socket) {
  MutexLock lock(mutex_);
  if (std::chrono::steady_clock::now() < scarce_until_) return false;
  parked_.insert(socket);
  return true;
}

void PreparedQuota::Unpark(int socket) {
  MutexLock lock(mutex_);
  parked_.erase(socket);
}

void PreparedQuota::Exhausted() {
  MutexLock lock(mutex_);
  scarce_until_ = std::chrono::steady_clock::now() + kScarceFor;
  for (const int socket : parked_) ::shutdown(socket, SHUT_RDWR);
  parked_.clear();
}

bool PreparedQuota::scarce() const {
  MutexLock lock(mutex_);
  return std::chrono::steady_clock::now() < scarce_until_;
}

}  // namespace assent::adapters::mysql
