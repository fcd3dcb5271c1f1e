// Reads the lock waits of one resource. It has its own thread and session, as this can be slow.
#pragma once

#include <chrono>
#include <string>
#include <variant>

#include "adapters/resource_manager.h"
#include "participant-agent/server/database/kept_session.h"
#include "participant-agent/server/database/worker_inbox.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

class LockReader {
 public:
  LockReader(std::string resource, adapters::ResourceManager& manager, EventInbox& driver);

  // Posts LocksRead. Thread-safe, as is EndWait.
  void Look() { tasks_.Post(LookTask{}); }
  // Cancels the waiting statement, if it is still waiting and the user has the privilege.
  void EndWait(const branch::LockWait& wait) { tasks_.TryPost(wait); }
  void Stop() { tasks_.Close(); }

 private:
  struct LookTask {};
  using Task = std::variant<LookTask, branch::LockWait>;

  static constexpr size_t kTasksMax = 1'000;
  // The session is closed after this idle time.
  static constexpr std::chrono::seconds kIdle{30};

  void Run();
  void Perform(const LookTask& task);
  void Perform(const branch::LockWait& wait);

  const std::string resource_;
  EventInbox& driver_;
  KeptSession session_;      // Worker thread only, as is refused_.
  std::string refused_;      // The error of the last EndWait, if any.
  WorkerInbox<Task> tasks_;  // Destruction waits for the running query.
};

}  // namespace assent::agent
