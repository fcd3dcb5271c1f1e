// The other end of a connection, as gRPC names it.
#pragma once

#include <string>
#include <string_view>

namespace assent::rpc {

// "127.0.0.1:40000" of "ipv4:127.0.0.1:40000", "[::1]:40000" of "ipv6:%5B::1%5D:40000".
inline std::string AddressIn(const std::string& peer) {
  std::string address = peer.substr(peer.find(':') + 1);
  const auto replace = [&address](std::string_view from, std::string_view to) {
    const size_t at = address.find(from);
    if (at != std::string::npos) address.replace(at, from.size(), to);
  };
  replace("%5B", "[");
  replace("%5D", "]");
  return address;
}

}  // namespace assent::rpc
