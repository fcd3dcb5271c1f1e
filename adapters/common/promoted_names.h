// The local names of a resource's promoted branches, as far as its sessions have learned them
// (docs/internals/promotion.md). A name never changes its gid, so a known branch can be listed and
// finished while the table assent_names can't be read.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/mutex.h"

namespace assent::adapters {

// Thread-safe.
class PromotedNames {
 public:
  // Older entries are dropped, and read again when needed.
  static constexpr size_t kCountMax = 50'000;
  // A branch that is being rolled back is listed without its row for a while.
  static constexpr int kScansBeforeReport = 3;

  void Add(const std::string& name, const Gid& gid);
  std::optional<Gid> GidOf(const std::string& name) const;
  std::string NameOf(const Gid& gid) const;  // Empty if unknown.

  // A recovery scan has found this description of a branch whose gid is unknown. Empty: none.
  void NoteScan(const std::string& unidentified);
  // The description, if several successive scans have found the same one.
  std::string LastingUnidentified() const;

 private:
  mutable Mutex mutex_;
  std::map<std::string, Gid> gids_ GUARDED_BY(mutex_);
  std::map<Gid, std::string> names_ GUARDED_BY(mutex_);
  std::deque<std::string> oldest_first_ GUARDED_BY(mutex_);
  std::string unidentified_ GUARDED_BY(mutex_);
  int scans_ GUARDED_BY(mutex_) = 0;
};

}  // namespace assent::adapters
