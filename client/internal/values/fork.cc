#include "client/internal/values/fork.h"

#include <pthread.h>

#include <atomic>

namespace assent::client::internal {
namespace {

std::atomic<int> g_connected = 0;
std::atomic<bool> g_forked = false;

}  // namespace

bool Forked() { return g_forked.load(std::memory_order_relaxed); }

Status ForkError() {
  return FailedPrecondition(
      "libassent can't be used in a process that was forked while a Client or an Agent existed: "
      "fork first, then call Connect in each process");
}

void CountConnected(int change) {
  [[maybe_unused]] static const int registered =
      pthread_atfork(nullptr, nullptr, [] { g_forked = g_connected > 0; });
  g_connected += change;
}

}  // namespace assent::client::internal
