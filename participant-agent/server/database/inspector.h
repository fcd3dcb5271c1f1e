// Runs operators' requests against a resource. It has a dedicated thread, so that a slow or
// unresponsive database does not block work or finishing.
#pragma once

#include <cstdint>
#include <optional>

#include "adapters/resource_manager.h"
#include "participant-agent/server/database/worker_inbox.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

class Inspector {
 public:
  struct Task {
    CoordinatorLink* from = nullptr;
    uint64_t id = 0;
    // If unset, the task is selected below; the default is a live check of the database.
    std::optional<adapters::InspectRequest> request{};
    bool position = false;     // Reads the log position.
    bool make_tables = false;  // Creates the agent's tables.
    std::string resource{};    // The resource name, for a live check.
  };

  Inspector(adapters::ResourceManager& manager, EventInbox& driver);

  // Posts InspectionDone or ExaminationDone. If the queue is full the task is dropped, since the
  // caller would time out before it ran. Thread-safe.
  void Post(Task task) { tasks_.TryPost(std::move(task)); }
  void Stop() { tasks_.Close(); }

 private:
  static constexpr size_t kTasksMax = 8;

  void Run();
  void Inspect(const Task& task);
  void TellPosition(const Task& task);
  void Examine(const Task& task);
  void MakeTables(const Task& task);

  adapters::ResourceManager& manager_;
  EventInbox& driver_;
  WorkerInbox<Task> tasks_;  // Destruction waits for the running query.
};

}  // namespace assent::agent
