// Probes whether one resource can be served, then lists its prepared branches periodically. It
// deletes witnesses between listings, and triggers a review of recent commits after losing its
// session. It has a dedicated thread and session.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "adapters/resource_manager.h"
#include "base/mutex.h"
#include "participant-agent/core/retry_pause.h"
#include "participant-agent/server/database/finish_pool.h"
#include "participant-agent/server/database/loss_review.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

class ResourceWatcher {
 public:
  // Posts ResourceListed or ResourceUnreachable every `interval`. The database is probed
  // (ResourceProbed) before the first listing, and until it is usable and a listing succeeds:
  // quickly if it is unreachable, with backoff if it denies access (core/retry_pause.h). Some
  // listings are skipped while `finishers` process a backlog.
  ResourceWatcher(std::string resource, adapters::ResourceManager& manager, EventInbox& driver,
                  LossReview& losses, FinishPool& finishers, Duration interval);
  ~ResourceWatcher();

  // Lists immediately with ask_all set, unless the database denies access. Thread-safe.
  void AskAllNow() EXCLUDES(mutex_);
  void ProbeSoon() EXCLUDES(mutex_);
  // Deletes the branch's witness after the next listing. Thread-safe.
  void Forget(const Gid& gid) EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);

 private:
  void Run();
  // If `reached` is false, no further query should be sent now.
  Trouble Probe(bool* reached);
  Trouble List(bool ask_all);
  // The overdue witnesses, read periodically and for a new leader.
  std::vector<Gid> OldWitnesses(bool ask_all);
  void DeleteWitnesses() EXCLUDES(mutex_);
  Trouble Unreachable(Trouble trouble, std::string detail, bool standby = false);
  // Waits for `pause` or, if `asked_is_enough`, for a request. Returns false after Stop.
  bool Wait(Duration pause, bool asked_is_enough, bool* ask_all) EXCLUDES(mutex_);

  const std::string resource_;
  adapters::ResourceManager& manager_;
  EventInbox& driver_;
  LossReview& losses_;
  FinishPool& finishers_;
  const Duration interval_;
  std::unique_ptr<adapters::FinishSession> session_;
  bool review_due_ = false;  // Another server may have answered since the last one.
  Mutex mutex_;
  CondVar changed_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  bool ask_all_ GUARDED_BY(mutex_) = false;
  std::atomic<bool> probe_due_ = false;
  std::vector<Gid> forgotten_ GUARDED_BY(mutex_);
  MonotonicTime reads_witnesses_{};  // Earliest next read. Watcher thread only.
  std::thread thread_;
};

}  // namespace assent::agent
