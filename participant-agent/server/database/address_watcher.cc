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
    : worker_(/*bound=*/0, [this, &manager, interval] {
        for (Duration pause = interval; Wait(pause);) {
          const auto identity = manager.Identity();
          const bool refused = !identity.ok() && TroubleOf(identity.status()) == Trouble::kRefused;
          pause = refused ? std::max(interval, kPauseAfterRefusedLogin) : interval;
        }
      }) {}

bool AddressWatcher::Wait(Duration pause) {
  worker_.WaitUntil(std::chrono::steady_clock::now() + pause);
  return !worker_.closed();
}

}  // namespace assent::agent
