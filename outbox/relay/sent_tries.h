// The tries that this agent has sent to one service. After an abort the relay cancels them at once,
// and further tries wait for that, so that a retry does not meet its own reservation.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/mutex.h"
#include "outbox/core/message.h"

namespace assent::outbox {

// Thread-safe. Safety does not depend on it: the row's lock decides between confirm and cancel.
class SentTries {
 public:
  // From an abort, for the waiting tries and for the relay's haste.
  static constexpr Duration kCancelTimeMax = std::chrono::seconds(2);

  // ---- Sessions ----

  void Sending(const Gtrid& gtrid, const RowId& row) EXCLUDES(mutex_);
  // The service has reserved nothing, so no try waits for this one's cancel.
  void Refused(const Gtrid& gtrid, const RowId& row) EXCLUDES(mutex_);
  // Waits for the cancels of the transactions that have aborted so far.
  void AwaitCancels() EXCLUDES(mutex_);

  // ---- The driver. Neither call blocks ----

  // The branch is about to be rolled back.
  void Aborting(const Gtrid& gtrid) EXCLUDES(mutex_);
  void Ended(const Gtrid& gtrid) EXCLUDES(mutex_);

  // ---- The relay ----

  // Aborting calls `wake`, until `owner` replaces it by an empty function.
  void Watch(const void* owner, std::function<void()> wake) EXCLUDES(mutex_);
  std::vector<RowId> Aborted() EXCLUDES(mutex_);
  // Of the rows in `asked`, only these still await their cancel.
  void Keep(const std::vector<RowId>& asked, const std::vector<RowId>& pending) EXCLUDES(mutex_);

 private:
  struct Try {
    RowId row;
    bool refused = false;
    MonotonicTime aborted_at{};
  };

  void Expire(MonotonicTime now) REQUIRES(mutex_);

  Mutex mutex_;
  CondVar cancelled_;
  std::map<Gtrid, std::vector<Try>> open_ GUARDED_BY(mutex_);
  std::vector<Try> aborted_ GUARDED_BY(mutex_);  // Oldest first.
  std::map<const void*, std::function<void()>> watchers_ GUARDED_BY(mutex_);
};

}  // namespace assent::outbox
