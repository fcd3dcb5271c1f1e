// Recovers the prepared transactions that have a local name but no gid, so that no coordinator
// decides them (docs/internals/promotion.md, "Interrupted commits").
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "adapters/mysql/crash/logged_endings.h"
#include "adapters/mysql/finish/listing.h"
#include "base/clock.h"
#include "base/mutex.h"

namespace assent::adapters::mysql {

// Thread-safe.
class LocalRecovery {
 public:
  // A transaction is also listed while its session commits it or rolls it back.
  static constexpr int kScansBeforeReport = 3;
  static constexpr std::chrono::seconds kHeldBeforeReport{60};

  // Finishes the transactions whose outcome is proved. `listing` must be of the primary.
  void Scan(Connection& connection, const Listing& listing, LoggedEndings& log);
  // Describes the others, once successive scans have found them.
  std::vector<Finding> Findings() const;
  // Whether successive scans have found one of these.
  bool IsAnyLasting(const Unidentified& unidentified) const;

 private:
  struct Leftover {
    int scans = 0;
    MonotonicTime listed_since = SystemClock().Now();
    std::optional<MonotonicTime> session_gone_since;
    std::string obstacle;  // Why the last scan could not finish it; empty if it only has to wait.
  };

  static void RecoverMarked(Connection& connection, const std::string& name,
                            const CommitMarker& marker, LoggedEndings& log, Leftover* leftover);

  mutable Mutex mutex_;
  std::map<std::string, Leftover> leftovers_ GUARDED_BY(mutex_);  // By local name.
  std::vector<Finding> findings_ GUARDED_BY(mutex_);
};

}  // namespace assent::adapters::mysql
