#include "participant-agent/server/database/address_watcher.h"

#include <algorithm>
#include <chrono>

#include "participant-agent/server/database/login_gate.h"

namespace assent::agent {
namespace {

// Failed logins may lock the account.
constexpr Duration kPauseAfterRefusedLogin = std::chrono::seconds(60);

}  // namespace

AddressWatcher::AddressWatcher(adapters::ResourceManager& manager, Duration interval)
    : thread_([this, &manager, interval] {
        for (Duration pause = interval; Wait(pause);) {
          const auto identity = manager.Identity();
          const bool refused = !identity.ok() && TroubleOf(identity.status()) == Trouble::kRefused;
          pause = refused ? std::max(interval, kPauseAfterRefusedLogin) : interval;
        }
      }) {}

AddressWatcher::~AddressWatcher() {
  Stop();
  thread_.join();
}

void AddressWatcher::Stop() {
  MutexLock lock(mutex_);
  stopping_ = true;
  stopped_.NotifyAll();
}

bool AddressWatcher::Wait(Duration pause) {
  const MonotonicTime until = std::chrono::steady_clock::now() + pause;
  MutexLock lock(mutex_);
  while (!stopping_ && stopped_.WaitUntil(mutex_, until)) {
  }
  return !stopping_;
}

}  // namespace assent::agent
