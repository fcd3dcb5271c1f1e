// Programs of one machine as far apart as if each had its own.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "base/status.h"

namespace assent::bench {

// While it exists, every byte that goes through TCP between this program and those that it starts,
// or between any two of those, arrives `delay` later. For that they have a network of their own,
// whose firewall turns each connection to a relay (tests/bench/network/relay.h) in a process of its
// own. Connections themselves are made at once, and unix sockets are as quick as ever.
class Distance {
 public:
  // For a program that has one thread still, and has started no other program by tests/support. It
  // never gets back into the machine's own network.
  // Needs no root where user namespaces are allowed, and the programs ip and nft. UNAVAILABLE: not
  // here; the message says what is missing. FAILED_PRECONDITION: too late.
  static Result<std::unique_ptr<Distance>> Put(std::chrono::nanoseconds delay);
  ~Distance();
  Distance(const Distance&) = delete;
  Distance& operator=(const Distance&) = delete;

 private:
  explicit Distance(pid_t relay) : relay_(relay) {}
  const pid_t relay_;
};

// Of text like "0.5". Returns nothing unless it is 0 to 1000 milliseconds.
std::optional<std::chrono::microseconds> ParseDelay(const std::string& ms);

// How long a short message takes to a thread that answers at once, and its answer back: the median
// of 50.
Result<std::chrono::microseconds> MeasureRoundTrip();

}  // namespace assent::bench
