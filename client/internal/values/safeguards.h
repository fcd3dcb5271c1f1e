// The setting for the rules that could change a program of 0.4.0 (docs/internals/clients.md 12).
#pragma once

#include <set>
#include <string>

#include "base/mutex.h"
#include "base/status.h"

namespace assent::client::internal {

// INVALID_ARGUMENT if the value of ASSENT_SAFEGUARDS is malformed.
Result<bool> SafeguardsFromEnvironment();

// Thread-safe.
class Safeguards {
 public:
  explicit Safeguards(bool on) : on_(on) {}

  // Whether the rule against this hazard applies. If not, logs the hazard once.
  bool Apply(const std::string& hazard) EXCLUDES(mutex_);

 private:
  const bool on_;
  Mutex mutex_;
  std::set<std::string> logged_ GUARDED_BY(mutex_);
};

}  // namespace assent::client::internal
