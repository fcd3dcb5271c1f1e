// A forked child shares its parent's sockets and lacks gRPC's threads, so libassent refuses to work
// there and leaves inherited objects alone.
#pragma once

#include <memory>
#include <thread>

#include "base/status.h"
#include "client/internal/values/background_jobs.h"

namespace assent::client::internal {

// Whether this process was forked while a Client or an Agent existed.
bool Forked();
Status ForkError();

void CountConnected(int change);

// Shares an object that owns connections or threads. A forked child never destroys it.
template <typename T>
std::shared_ptr<T> ShareUntilFork(std::unique_ptr<T> object) {
  CountConnected(1);
  return {object.release(), [](T* shared) {
            if (Forked()) return;
            const auto destroy = [shared] {
              delete shared;
              CountConnected(-1);
            };
            // An application's callback may drop the last reference, and a client waits for its
            // jobs.
            BackgroundJobs::IsInJob() ? std::thread(destroy).detach() : destroy();
          }};
}

}  // namespace assent::client::internal
