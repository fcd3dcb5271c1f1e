// Samples and ends the sessions of one resource, on its own thread and session.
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

class SessionReaper {
 public:
  SessionReaper(std::string resource, adapters::ResourceManager& manager, EventInbox& driver);

  // Posts SessionsRead. Thread-safe, as is End.
  void Sample(const std::vector<adapters::AppHeldBranch>& suspects) { tasks_.Post(suspects); }
  // The next SessionsRead reports the failures.
  void End(const std::vector<branch::OpenSession>& sessions) { tasks_.Post(sessions); }
  void Stop() { tasks_.Close(); }

 private:
  using Task = std::variant<std::vector<adapters::AppHeldBranch>, std::vector<branch::OpenSession>>;
  static constexpr size_t kTasksMax = 2;  // The driver waits for each sample.

  void Run();
  void Perform(const std::vector<adapters::AppHeldBranch>& suspects);
  void Perform(const std::vector<branch::OpenSession>& sessions);

  const std::string resource_;
  EventInbox& driver_;
  KeptSession session_;  // Worker thread only, as are the maps.
  std::map<std::string, std::string> failures_;
  // The sessions and transactions that the last End has ended, and how often.
  std::map<std::pair<std::string, std::string>, int> ended_;
  WorkerInbox<Task> tasks_;
};

}  // namespace assent::agent
