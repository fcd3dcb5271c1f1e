// Forwards TCP connections, delaying each byte by a fixed time.
#pragma once

#include <chrono>

namespace assent::bench {

// Accepts the connections that the firewall has redirected to `listener` from other local ports,
// and forwards each to its original destination. Bytes keep their order, and any number may be in
// flight. Outgoing connections carry kRelayMark, which exempts them from redirection and requires
// CAP_NET_ADMIN. Never returns.
[[noreturn]] void RunRelay(int listener, std::chrono::nanoseconds delay);

inline constexpr int kRelayMark = 1;

}  // namespace assent::bench
