// Asks the kernel who owns the open TCP connections from an address to a port: see sock_diag(7).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace assent::net {

// The ids of their users; `host` is an address in digits. The kernel picks the connections out
// itself, so the answer is as short on a machine with 100,000 of them. Nothing: this kernel has no
// such interface, or the process may not use it.
std::optional<std::set<uint32_t>> OwnersOfConnectionsFrom(const std::string& host, uint16_t port,
                                                          uint16_t to_port);

}  // namespace assent::net
