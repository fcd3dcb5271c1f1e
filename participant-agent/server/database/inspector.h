// Asks a resource what an operator wants to know. A thread of its own, which neither work nor
// finishing needs: the database may be slow to answer, or not answer at all.
#pragma once

#include <cstdint>
#include <optional>
#include <thread>

#include "adapters/resource_manager.h"
#include "base/inbox.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

class Inspector {
 public:
  struct Task {
    CoordinatorLink* from = nullptr;
    uint64_t id = 0;
    // Nothing: tries the database for real, or does what is set below.
    std::optional<adapters::InspectRequest> request{};
    bool position = false;     // Asks where its log stands.
    bool make_tables = false;  // Makes those that the agent keeps there.
    std::string resource{};    // Its name, where it is tried.
  };

  Inspector(adapters::ResourceManager& manager, EventInbox& driver);
  ~Inspector();  // Lets the question that runs end.

  // An InspectionDone or ExaminationDone follows. If too many wait it is dropped: nobody waits for
  // it any more when its turn comes. Thread-safe.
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
  Inbox<Task> tasks_;
  std::thread thread_;
};

}  // namespace assent::agent
