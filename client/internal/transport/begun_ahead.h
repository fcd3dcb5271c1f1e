// Transactions that are begun before the application asks for them: where one like the last follows
// it soon, the Commit of the last one brings it along, and Begin costs no message.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "assent/v1/transaction_service.pb.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "client/options.h"

namespace assent::client::internal {

// Thread-safe.
class BegunAhead {
 public:
  // One that has waited so long is given back: nobody should hold what nobody uses.
  static constexpr std::chrono::milliseconds kKeptFor{250};
  // Of different kinds, with or without a transaction that waits.
  static constexpr size_t kKindsMax = 1'024;
  static constexpr size_t kUnusedMax = 1'000;  // More the coordinator doesn't take at once.

  struct Asked {
    std::optional<v1::BeginReply> begun;
    // The last one like it was asked for a moment ago, so that another will be soon.
    bool again = false;
  };
  // Begin was called. `kind`: see BeginKind.
  Asked Ask(const std::string& kind, MonotonicTime now) EXCLUDES(mutex_);
  // The answer that a Commit brought along, which was sent at `since`: it may have taken long.
  void Keep(const std::string& kind, v1::BeginReply begun, MonotonicTime since) EXCLUDES(mutex_);
  // The gtrids of those that have waited too long by then, or of as many as one call reports.
  std::vector<std::string> TakeUnused(MonotonicTime now) EXCLUDES(mutex_);
  // Nothing waits.
  bool empty() EXCLUDES(mutex_);
  // The coordinator that began them may lead no more: none is handed out any more, and all are to
  // be given back, since one that is about to hand the lead over waits for them.
  void Clear() EXCLUDES(mutex_);

 private:
  struct Waiting {
    v1::BeginReply begun;
    MonotonicTime since;
  };
  struct Kind {
    MonotonicTime asked{};
    std::vector<Waiting> waiting;  // Oldest first.
  };

  Mutex mutex_;
  std::map<std::string, Kind> kinds_ GUARDED_BY(mutex_);
  std::vector<std::string> left_ GUARDED_BY(mutex_);  // Gtrids, to be given back at once.
};

}  // namespace assent::client::internal
