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

  void Add(const std::string& name, const Gid& gid);
  std::optional<Gid> GidOf(const std::string& name) const;
  std::string NameOf(const Gid& gid) const;  // Empty if unknown.

 private:
  mutable Mutex mutex_;
  std::map<std::string, Gid> gids_ GUARDED_BY(mutex_);
  std::map<Gid, std::string> names_ GUARDED_BY(mutex_);
  std::deque<std::string> oldest_first_ GUARDED_BY(mutex_);
};

}  // namespace assent::adapters
