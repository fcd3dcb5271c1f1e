// Timeouts that keep a busy machine from changing the outcome of a system test.
#pragma once

#include <chrono>
#include <string>

#include "tests/support/cluster/assent_processes.h"
#include "tests/support/wait.h"

namespace assent::system_tests {

using test_support::kHangTimeout;

// For timeouts that some tests let expire. It is below the client's default try_timeout.
inline constexpr std::chrono::milliseconds kStallTimeout{15'000};

// Every failover takes one to two of these, so it cannot be as long as the other timeouts.
inline constexpr std::chrono::milliseconds kLongElectionTimeout{2'500};

// Adds long timeouts to coordinator settings. Existing keys are kept. A Deployment copies those
// that agents also have.
inline test_support::Toml WithLongTimeouts(test_support::Toml settings = {}) {
  settings.emplace("prepare_timeout_ms", std::to_string(kStallTimeout.count()));
  settings.emplace("apply_wait_ms", std::to_string(kStallTimeout.count()));
  settings.emplace("link_silence_max_ms", "60000");
  settings.emplace("http_idle_timeout_ms", "30000");
  settings.emplace("inspection_timeout_ms", "8000");  // assentctl waits for 10 s.
  return settings;
}

// The same plus a long election timeout, for tests that need a stable Raft leader.
inline test_support::Toml LeadThatOutlastsStalls(test_support::Toml settings = {}) {
  settings.emplace("election_timeout_ms", std::to_string(kLongElectionTimeout.count()));
  return WithLongTimeouts(settings);
}

}  // namespace assent::system_tests
