#include "base/rpc/process.h"

#include <absl/synchronization/mutex.h>

#include "base/rpc/steady_waits.h"
#include "base/socket/descriptors.h"

namespace assent::rpc {

void PrepareProcess() {
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  WaitBySteadyClock();
  net::RaiseDescriptorLimit();
}

}  // namespace assent::rpc
