// Passes on TCP connections, each byte a fixed time after it came.
#pragma once

#include <chrono>

namespace assent::bench {

// Accepts from `listener` connections that the firewall has turned there from their way to another
// local port, and takes each where it was to go. Bytes keep their order, and any number may be on
// their way. Its own connections carry kRelayMark, by which the firewall lets them pass; that takes
// CAP_NET_ADMIN. Uses the calling thread for ever.
[[noreturn]] void RunRelay(int listener, std::chrono::nanoseconds delay);

inline constexpr int kRelayMark = 1;

}  // namespace assent::bench
