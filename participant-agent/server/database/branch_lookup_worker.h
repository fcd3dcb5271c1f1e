// Looks up app-held branches in one resource to determine their votes, on a dedicated thread and
// finish session. Requests that arrive during a lookup are batched into the next one, so that a
// busy resource receives few queries.
#pragma once

#include <map>
#include <string>
#include <variant>
#include <vector>

#include "adapters/resource_manager.h"
#include "participant-agent/server/database/kept_session.h"
#include "participant-agent/server/database/worker_inbox.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

class BranchLookupWorker {
 public:
  BranchLookupWorker(std::string resource, adapters::ResourceManager& manager, EventInbox& driver);

  // Each lookup is reported in a LooksDone, after the backoff for its attempt. Thread-safe.
  void Post(std::vector<Look> looks);
  // A RoleChecked follows. Thread-safe.
  void CheckRole(const std::string& role);
  void Stop() { tasks_.Close(); }

  // The maximum number of branches per query.
  static constexpr size_t kBatchMax = 1'000;

 private:
  struct RoleTask {
    std::string role;
  };
  using Task = std::variant<std::vector<Look>, RoleTask>;

  void Run();
  void LookAtDue();
  void Perform(std::vector<Look> looks);
  void Perform(const RoleTask& task);

  const std::string resource_;
  EventInbox& driver_;
  std::multimap<MonotonicTime, Look> due_;  // Worker thread only, as is session_.
  KeptSession session_;
  WorkerInbox<Task> tasks_;  // Destruction drops queued lookups; callers retry them.
};

}  // namespace assent::agent
