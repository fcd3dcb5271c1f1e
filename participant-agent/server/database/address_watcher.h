// Opens a new connection to a resource at intervals. If it reaches another primary, the adapter
// retires all sessions of the previous one, even if that still accepts writes. It has a thread of
// its own, since a login can block for long, as behind a pooler that is full.
#pragma once

#include <variant>

#include "adapters/resource_manager.h"
#include "base/clock.h"
#include "participant-agent/server/database/worker_inbox.h"

namespace assent::agent {

class AddressWatcher {
 public:
  AddressWatcher(adapters::ResourceManager& manager, Duration interval);

  void Stop() { worker_.Close(); }

 private:
  // Returns false after Stop.
  bool Wait(Duration pause);

  WorkerInbox<std::monostate> worker_;  // Receives no tasks; closing it ends the wait.
};

}  // namespace assent::agent
