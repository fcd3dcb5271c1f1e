// The test branch that an examination prepares to verify that the database keeps prepared branches.
// It belongs to no transaction: its id is not a gid and its format id differs, so recovery never
// mistakes it for a real branch. It does no work, writes nothing to a binary log, and can only be
// rolled back.
//
//   id = "assent-doctor:" number ":" cluster ":" resource
//
// The process that prepared it rolls it back at once. If that process dies, an agent of the
// resource does so after its recovery scans have seen the branch for a while (AbandonedTrials).
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/resource_manager.h"
#include "base/status.h"

namespace assent::adapters {

inline constexpr std::string_view kTrialPrefix = "assent-doctor:";
inline constexpr int32_t kTrialFormatId = 0x41534E44;  // "ASND".

std::string NewTrial(const std::string& cluster, const std::string& resource);
bool IsTrialOf(std::string_view id, const std::string& cluster, const std::string& resource);

// Literals for PREPARE TRANSACTION and XA START. `id` must satisfy IsTrialOf.
std::string PostgresTrialLiteral(const std::string& id);
std::string XaTrialLiteral(const std::string& id);
// Like GidFromXaRecover (xid.h), for a row of XA RECOVER. Empty unless it is a trial.
std::string TrialFromXaRecover(int64_t format_id, size_t gtrid_bytes, std::string_view data);

// Each step returns its error, if any.
struct TrialSteps {
  std::function<Status()> prepare;
  std::function<Status()> reconnect;  // Drops the session that prepared it.
  std::function<Status()> find;
  std::function<Status()> roll_back;
};
// Runs the steps in order, and stops at the first failure.
Trial RunTrialSteps(const TrialSteps& steps);

// Finds abandoned trials. It measures how long each has been listed, so that no clocks are
// compared. Pure.
class AbandonedTrials {
 public:
  // Longer than an examination takes.
  static constexpr std::chrono::seconds kAbandonedAfter{20};

  // Returns the listed trials to roll back. One that stays listed is due again after
  // kAbandonedAfter.
  std::vector<std::string> Due(const std::vector<std::string>& listed,
                               std::chrono::steady_clock::time_point now);

 private:
  std::map<std::string, std::chrono::steady_clock::time_point> since_;
};

}  // namespace assent::adapters
