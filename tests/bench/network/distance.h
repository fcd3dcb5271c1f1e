// Simulates network latency between programs on one machine.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "base/status.h"

namespace assent::bench {

// While this object exists, all TCP data between this program and its children, or between two
// children, is delayed by `delay`. They run in a private network namespace, whose firewall
// redirects each connection to a relay process (tests/bench/network/relay.h). Connection setup and
// unix sockets are not delayed.
class Distance {
 public:
  // Call while the process is single-threaded and has started no program through tests/support. The
  // process never returns to the host's network namespace.
  // Requires ip and nft, but not root if user namespaces are allowed. UNAVAILABLE: a requirement is
  // missing, which the message names. FAILED_PRECONDITION: called too late.
  static Result<std::unique_ptr<Distance>> Put(std::chrono::nanoseconds delay);
  ~Distance();
  Distance(const Distance&) = delete;
  Distance& operator=(const Distance&) = delete;

 private:
  explicit Distance(pid_t relay) : relay_(relay) {}
  const pid_t relay_;
};

// Parses text such as "0.5". Returns nothing unless it is 0 to 1000 milliseconds.
std::optional<std::chrono::microseconds> ParseDelay(const std::string& ms);

// The median of 50 round trips of a short message to an echo thread.
Result<std::chrono::microseconds> MeasureRoundTrip();

}  // namespace assent::bench
