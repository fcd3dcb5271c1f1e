// Reads the lock waits of one resource. It has its own thread and session, as this can be slow.
#pragma once

#include <chrono>
#include <string>
#include <thread>
#include <variant>

#include "adapters/resource_manager.h"
#include "base/inbox.h"
#include "participant-agent/server/database/kept_session.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

class LockReader {
 public:
  LockReader(std::string resource, adapters::ResourceManager& manager, EventInbox& driver);
  ~LockReader();  // Lets the question that runs end.

  // A LocksRead follows. Thread-safe, as the next.
  void Look() { tasks_.Post(LookTask{}); }
  // Cancels the statement that waits so, if it still does and this user may.
  void EndWait(const branch::LockWait& wait) { tasks_.TryPost(wait); }
  void Stop() { tasks_.Close(); }

 private:
  struct LookTask {};
  using Task = std::variant<LookTask, branch::LockWait>;

  static constexpr size_t kTasksMax = 1'000;
  // The session is closed when nobody has waited for so long.
  static constexpr std::chrono::seconds kIdle{30};

  void Run();
  void Perform(const LookTask& task);
  void Perform(const branch::LockWait& wait);

  const std::string resource_;
  EventInbox& driver_;
  Inbox<Task> tasks_;
  KeptSession session_;  // Of the thread, as the next.
  std::string refused_;  // Why the last wait could not be ended, if it could not.
  std::thread thread_;
};

}  // namespace assent::agent
