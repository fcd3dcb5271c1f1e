// A server's current access policy. Every port asks it for a Permit.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "base/access/connections.h"
#include "base/access/permit.h"
#include "base/metrics/sampler.h"

namespace assent::metrics {
class Page;
}  // namespace assent::metrics

namespace assent::access {

// Thread-safe, except that one thread at a time may change the policy.
class Guard {
 public:
  // Loads the policy that was saved in `directory`, and saves later ones there. Call it before any
  // port opens. DATA_LOSS: the file is damaged.
  Status Open(const std::string& directory) EXCLUDES(mutex_);

  // Ignores an older version. An error leaves the current policy in force.
  Status Install(uint64_t incarnation, const PolicyRecord& record) EXCLUDES(mutex_);
  // Drops a policy of another incarnation, when this one is known to have none.
  void DropUnless(uint64_t incarnation) EXCLUDES(mutex_);

  // Whether the absence of a policy has been confirmed, or there is one.
  bool known() const { return known_; }
  void MarkKnown() { known_ = true; }

  // Null: there is no policy.
  std::shared_ptr<const ActivePolicy> active() const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return active_;
  }
  uint64_t version() const { return version_; }
  Permit For(IdentityPtr identity, Rule rule) const {
    return {active(), std::move(identity), rule};
  }
  bool Revokes(const Identity& identity) const;

  Connections& connections() { return connections_; }
  const Connections& connections() const { return connections_; }
  Report MakeReport() const;
  void Expose(metrics::Page& page) const;

 private:
  Status Activate(uint64_t incarnation, const PolicyRecord& record) EXCLUDES(mutex_);
  void Save() EXCLUDES(file_mutex_);
  // Closes revoked connections, and retries a failed Save.
  void Tend();

  metrics::Counter denied_;
  metrics::Counter reported_;
  Connections connections_;
  std::atomic<bool> known_ = false;
  std::atomic<uint64_t> version_ = 0;

  mutable Mutex mutex_;
  std::shared_ptr<const ActivePolicy> active_ GUARDED_BY(mutex_);

  Mutex file_mutex_;
  std::string file_ GUARDED_BY(file_mutex_);  // Empty: nothing is saved.
  std::atomic<bool> unsaved_ = false;

  metrics::Sampler tender_{[this] { Tend(); }, std::chrono::seconds(1)};
};

}  // namespace assent::access
