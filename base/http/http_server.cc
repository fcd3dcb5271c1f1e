#include "base/http/http_server.h"

#include <httplib.h>
#include <openssl/ssl.h>

#include <optional>
#include <utility>

#include "base/http/compression.h"
#include "base/http/listener.h"
#include "base/http/task_queue.h"
#include "base/net/address.h"
#include "base/tls/renewed_context.h"

namespace assent::http {
namespace {

// For the handshake that begins: the library keeps one context for all.
int TakeRenewed(SSL* connection, void* renewed) {
  return SSL_set_SSL_CTX(connection, static_cast<tls::RenewedContext*>(renewed)->Current().get()) !=
         nullptr;
}

std::unique_ptr<httplib::Server> MakeServer(tls::RenewedContext* tls) {
  if (tls == nullptr) return std::make_unique<httplib::Server>();
  return std::make_unique<httplib::SSLServer>([tls](SSL_CTX& context) {
    SSL_CTX_set_min_proto_version(&context, TLS1_2_VERSION);
    SSL_CTX_set_verify(&context, SSL_CTX_get_verify_mode(tls->Current().get()), nullptr);
    SSL_CTX_set_cert_cb(&context, TakeRenewed, tls);
    return true;
  });
}

std::string Index(const std::map<std::string, Handler>& pages) {
  std::string text;
  for (const auto& [path, handler] : pages) text += path + "\n";
  return text;
}

}  // namespace

bool IsOff(const std::string& address) { return address.empty() || address.ends_with(":0"); }

Status CheckAddress(const std::string& option, const std::string& address, bool has_tls) {
  if (address.empty()) return Ok();
  if (address.starts_with("unix:")) {
    return InvalidArgument(option + " \"" + address +
                           "\": HTTP is not spoken on unix sockets; write HOST:PORT, or nothing to "
                           "turn it off");
  }
  Status status = net::CheckListenAddress(option, address, has_tls);
  if (status.code() != Code::kInvalidArgument) return status;
  return InvalidArgument(option + " \"" + address +
                         "\": not an address; write HOST:PORT with a port up to 65535 or "
                         "[IPv6]:PORT, or nothing to turn it off");
}

class Server::Impl {
 public:
  Impl(const ServerOptions& options, std::map<std::string, Handler> pages)
      : options_(options), pages_(std::move(pages)) {}

  Status Start() {
    if (!options_.tls.empty()) {
      auto tls = tls::RenewedContext::Make(options_.tls, tls::Side::kServer, nullptr);
      if (!tls.ok()) return tls.status();
      tls_ = *std::move(tls);
    }
    std::unique_ptr<httplib::Server> server = MakeServer(tls_.get());
    SetUp(*server);
    listener_.emplace(options_.option, options_.address, std::move(server));
    return listener_->Start();
  }

 private:
  void SetUp(httplib::Server& server) {
    server.new_task_queue = [] { return new BoundedQueue(kThreads); };
    // A connection that stays open would hold a thread.
    server.set_keep_alive_max_count(1);
    server.set_keep_alive_timeout(kSilenceSecondsMax);
    server.set_read_timeout(kSilenceSecondsMax);
    server.set_write_timeout(kSilenceSecondsMax);
    server.set_payload_max_length(1024);
    server.set_pre_routing_handler([](const httplib::Request& request, httplib::Response&) {
      // The library's own object is not const.
      CompressByGzipOnly(const_cast<httplib::Request&>(request));
      return httplib::Server::HandlerResponse::Unhandled;
    });
    for (const auto& page : pages_) {
      server.Get(page.first,
                 [&handler = page.second](const httplib::Request&, httplib::Response& answer) {
                   Reply reply = handler();
                   answer.status = reply.status;
                   answer.set_content(reply.body, reply.content_type);
                   answer.set_header("Cache-Control", "no-store");
                 });
    }
    server.Get("/", [this](const httplib::Request&, httplib::Response& answer) {
      answer.set_content(Index(pages_), "text/plain");
    });
    server.set_error_handler([this](const httplib::Request&, httplib::Response& answer) {
      if (answer.status == 404) answer.set_content("Pages:\n" + Index(pages_), "text/plain");
    });
  }

  const ServerOptions options_;
  const std::map<std::string, Handler> pages_;
  std::unique_ptr<tls::RenewedContext> tls_;  // Null: clear text.
  std::optional<Listener> listener_;
};

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::~Server() = default;

Result<std::unique_ptr<Server>> Server::Start(const ServerOptions& options,
                                              std::map<std::string, Handler> pages) {
  if (Status s = CheckAddress(options.option, options.address, !options.tls.empty()); !s.ok()) {
    return s;
  }
  if (Status s = net::CheckCanListen(options.option, options.address, !options.tls.empty());
      !s.ok()) {
    return s;
  }
  auto impl = std::make_unique<Impl>(options, std::move(pages));
  if (Status started = impl->Start(); !started.ok()) return started;
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

}  // namespace assent::http
