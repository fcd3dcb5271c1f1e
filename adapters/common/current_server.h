// Tracks the server to which a resource's address leads. Open connections stay with their server
// when a DNS name or a proxy is redirected, so only new connections reveal a change.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/mutex.h"

namespace assent::adapters {

// Shared by all connections of a resource. Thread-safe.
class CurrentServer {
 public:
  // A connection attempt that began at `began` has reached `instance`, which names one start of one
  // server. Returns the generation to which the connection belongs. A server that is not writable
  // supersedes nothing: a DNS name may lead to either server for a while.
  uint64_t Reached(const std::string& instance, bool writable, MonotonicTime began)
      EXCLUDES(mutex_);
  // When the address was found to lead to another server, if ever. Instances that differ only after
  // their last '@' are starts of the same server.
  std::optional<MonotonicTime> moved_at() EXCLUDES(mutex_);
  // Records the branches listed by the primary that took over at `moved_at`. Only those in its
  // first listing can have been prepared on the previous server.
  void NoteListing(MonotonicTime moved_at, const std::vector<Gid>& prepared) EXCLUDES(mutex_);
  bool MayBeInherited(const Gid& gid) EXCLUDES(mutex_);
  // The server's identity if the coordinators have accepted it as the resource's current
  // generation; otherwise empty. Branches of the servers that it has replaced can no longer be
  // finished.
  void set_accepted(std::string identity) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    accepted_ = std::move(identity);
  }
  bool IsAccepted(const std::string& identity) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return !accepted_.empty() && accepted_ == identity;
  }

  // Whether the agent's own branches are to insert a row as proof of their commit. False until a
  // history check has examined this run of the server.
  void set_takes_rows(bool takes) { takes_rows_ = takes; }
  bool takes_rows() const { return takes_rows_; }

  // Once false, it stays false, even if the address returns to that server.
  bool IsCurrent(uint64_t generation) const { return generation == generation_; }

  // The server was found not to be the primary. Work sessions from before that are retired.
  void NoteDemotion() { ++demotions_; }
  uint64_t demotions() const { return demotions_; }

  // Whether the periodic login (ResourceManager::Identity) failed last time.
  void set_refuses_logins(bool refuses) { refuses_logins_ = refuses; }
  bool refuses_logins() const { return refuses_logins_; }

 private:
  Mutex mutex_;
  std::string instance_ GUARDED_BY(mutex_);
  std::string accepted_ GUARDED_BY(mutex_);
  // The start of the latest attempt that reached instance_.
  MonotonicTime latest_ GUARDED_BY(mutex_){};
  std::optional<MonotonicTime> moved_at_ GUARDED_BY(mutex_);
  std::optional<std::set<Gid>> inherited_ GUARDED_BY(mutex_);  // Unset until the first listing.
  std::atomic<uint64_t> generation_ = 1;
  std::atomic<uint64_t> demotions_ = 0;
  std::atomic<bool> takes_rows_ = false;
  std::atomic<bool> refuses_logins_ = false;
};

}  // namespace assent::adapters
