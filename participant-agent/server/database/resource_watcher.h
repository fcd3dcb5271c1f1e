// The watcher of one resource: asks the database whether it is fit to be served, and then lists its
// prepared branches again and again. Between the listings it deletes witnesses, and when it had
// lost its session it has the last commits looked at. A thread and a session of its own, never lent
// to work.
#pragma once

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
  // Every `interval`: ResourceListed, or ResourceUnreachable while the database can't tell. It is
  // probed (ResourceProbed) before it is listed first, and then again and again until it is fit and
  // lists: soon where it is away, ever more seldom where it refuses us (core/retry_pause.h).
  // While `finishers` work off a backlog, some listings are left out.
  ResourceWatcher(std::string resource, adapters::ResourceManager& manager, EventInbox& driver,
                  LossReview& losses, FinishPool& finishers, Duration interval);
  ~ResourceWatcher();

  // Lists at once, unless the database refuses us; the listing carries ask_all. Thread-safe.
  void AskAllNow() EXCLUDES(mutex_);
  // Deletes its witness behind the next listing. Thread-safe.
  void Forget(const Gid& gid) EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);

 private:
  void Run();
  // Not `reached`: there is no more to ask now.
  Trouble Probe(bool* reached);
  Trouble List(bool ask_all);
  // Now and then, and for a new leader: those that have stayed for long.
  std::vector<Gid> Unforgotten(bool ask_all);
  void DeleteWitnesses() EXCLUDES(mutex_);
  Trouble Unreachable(Trouble trouble, std::string detail);
  // Until `pause` has passed or, if `asked_is_enough`, somebody asks. False: stop.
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
  std::vector<Gid> forgotten_ GUARDED_BY(mutex_);
  MonotonicTime reads_witnesses_{};  // Not before; the watcher's thread only.
  std::thread thread_;
};

}  // namespace assent::agent
