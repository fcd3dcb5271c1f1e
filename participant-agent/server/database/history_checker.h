// Runs the coordinators' history checks of one resource, on its own thread and session.
#pragma once

#include <optional>

#include "adapters/resource_manager.h"
#include "participant-agent/server/database/kept_session.h"
#include "participant-agent/server/database/worker_inbox.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

class HistoryChecker {
 public:
  HistoryChecker(adapters::ResourceManager& manager, EventInbox& driver);

  // Posts HistoryChecked. Thread-safe.
  void Post(CoordinatorLink* from, history::Query query);
  void Stop() { tasks_.Close(); }

 private:
  struct Task {
    CoordinatorLink* from = nullptr;
    history::Query query;
  };
  // Each link has one request outstanding, and repeats a lost one.
  static constexpr size_t kTasksMax = 1'000;

  void Run();

  EventInbox& driver_;
  KeptSession session_;  // Worker thread only, as is accepted_run_.
  std::string accepted_run_;
  WorkerInbox<Task> tasks_;
};

// Returns advice if marks can't be stored.
std::optional<checkup::Check> CheckHistoryTable(adapters::ResourceManager& manager);

}  // namespace assent::agent
