// Keeps a database's OrderGuard while coordinators ask for it, and drops it afterwards.
#pragma once

#include <memory>
#include <optional>

#include "adapters/resource_manager.h"
#include "participant-agent/server/database/worker_inbox.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

// Tells an operator whether serializable transactions can run. nullopt: not in this kind of
// database.
std::optional<checkup::Check> CheckOrderGuard(adapters::ResourceManager& manager, bool install);

class GuardKeeper {
 public:
  struct Request {
    CoordinatorLink* from = nullptr;
    uint64_t id = 0;
  };

  GuardKeeper(adapters::ResourceManager& manager, EventInbox& driver)
      : manager_(manager), driver_(driver), requests_(kInboxMax, [this] { Run(); }) {}

  // Answers with ExaminationDone.
  void Post(Request request) { requests_.TryPost(request); }
  void Stop() { requests_.Close(); }

 private:
  void Run();
  Status Renew();

  adapters::ResourceManager& manager_;
  EventInbox& driver_;
  std::unique_ptr<adapters::OrderGuard> guard_;
  WorkerInbox<Request> requests_;
};

}  // namespace assent::agent
