#include "base/http/http_server.h"

#include <utility>

#include "base/http/listener.h"
#include "base/http/request_reader.h"
#include "base/net/address.h"

namespace assent::http {
namespace {

Response ShowPage(const std::map<std::string, Handler>& pages, const access::Guard* guard,
                  const Request& request) {
  const std::string wanted = request.IsRead() ? PercentDecode(request.EncodedPath()) : "";
  if (const auto page = pages.find(wanted); page != pages.end()) {
    if (guard != nullptr && wanted != "/healthz" && wanted != "/readyz") {
      const Status allowed = guard->For(request.identity, access::RuleOf("GetMetrics")).CheckRole();
      if (!allowed.ok()) return {403, "text/plain", allowed.message() + "\n"};
    }
    Reply reply = page->second();
    return {reply.status, std::move(reply.content_type), std::move(reply.body)};
  }
  std::string index;
  for (const auto& [path, handler] : pages) index += path + "\n";
  if (wanted == "/") return {200, "text/plain", index};
  return {404, "text/plain", "Pages:\n" + index};
}

Response RefusePage(int status) { return {status, "text/plain", ReasonPhrase(status) + "\n"}; }

}  // namespace

bool IsOff(const std::string& address) { return address.empty() || address.ends_with(":0"); }

Status CheckAddress(const std::string& option, const std::string& address, bool has_tls) {
  if (address.empty()) return Ok();
  if (address.starts_with("unix:")) {
    return InvalidArgument(option + " \"" + address +
                           "\": HTTP is not supported on Unix sockets; write HOST:PORT, or an "
                           "empty value to disable it");
  }
  Status status = net::CheckListenAddress(option, address, has_tls);
  if (status.code() != Code::kInvalidArgument) return status;
  return InvalidArgument(option + " \"" + address +
                         "\": invalid address; write HOST:PORT with a port up to 65535 or "
                         "[IPv6]:PORT, or an empty value to disable it");
}

Server::Server(std::unique_ptr<Listener> listener) : listener_(std::move(listener)) {}
Server::~Server() = default;

Result<std::unique_ptr<Server>> Server::Start(const ServerOptions& options,
                                              std::map<std::string, Handler> pages) {
  if (Status s = CheckAddress(options.option, options.address, !options.tls.empty()); !s.ok()) {
    return s;
  }
  auto listener =
      Listener::Start({.option = options.option,
                       .address = options.address,
                       .tls = options.tls,
                       .body_bytes_max = 1024,
                       .requests_max = kThreads,
                       .read_only = true,
                       .idle_timeout = options.idle_timeout,
                       .handle = std::bind_front(ShowPage, std::move(pages), options.guard),
                       .refuse = RefusePage,
                       .guard = options.guard});
  if (!listener.ok()) return listener.status();
  return std::unique_ptr<Server>(new Server(*std::move(listener)));
}

}  // namespace assent::http
