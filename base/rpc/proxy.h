// gRPC asks the proxy of the environment (grpc_proxy, https_proxy, http_proxy) for the way to every
// host, this machine among them, unless no_proxy names the end of its name. Other programs let
// no_proxy name networks too.
#pragma once

#include <string>
#include <string_view>

namespace assent::rpc {

// Whether a proxy, if the environment names one, may be asked for the way to `target`: not to
// loopback and unix sockets, where nothing leaves this machine, nor to what no_grpc_proxy, no_proxy
// or NO_PROXY names, the first of them that is set.
bool UsesProxy(const std::string& target);
// Whether it names one, too.
bool GoesThroughProxy(const std::string& target);

// Whether `list`, the text of a no_proxy, names `host`. Its entries, between commas or spaces:
//   *                         every host
//   10.0.0.0/8, fd00::/8      the addresses of a network
//   10.1.2.3, fd00::1         an address
//   example.com, .example.com, *.example.com  that name, and all below it
// each with :PORT behind it for that port alone. Hosts that are names are not looked up, so
// networks don't name them.
bool NoProxyNames(std::string_view list, const std::string& host, const std::string& port);

}  // namespace assent::rpc
