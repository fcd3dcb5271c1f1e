// Measures puts against etcd's key-value service, or a compatible one.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/status.h"
#include "tests/bench/log-src/load.h"

namespace assent::bench {

// Sends puts through one channel to `address`, in_flight at a time, from one thread. An entry is
// complete when the response to its put arrives. Returns UNAVAILABLE if a put fails.
Result<Rates> LoadKv(const std::string& address, const Load& load);

// Waits for a leader and returns its index in `addresses`, or DEADLINE_EXCEEDED after `patience`.
Result<size_t> FindLeader(const std::vector<std::string>& addresses,
                          std::chrono::milliseconds patience);

}  // namespace assent::bench
