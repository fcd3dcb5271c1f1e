#include "http-api/bounded_server.h"

#include <sys/socket.h>

#include <string>
#include <type_traits>
#include <utility>

#include "base/http/compression.h"
#include "base/http/task_queue.h"
#include "base/log.h"
#include "base/tls/context.h"
#include "http-api/problem.h"

namespace assent::http_api {
namespace {

// Who say no while all others are busy. They don't wait for the request.
constexpr size_t kRefusingThreads = 4;
constexpr std::chrono::seconds kRefusedWithin{2};
// The library's own is 5, and each request has a connection of its own.
constexpr int kBacklog = 512;

std::string Busy(size_t requests_max) {
  Problem problem = ProblemOf(
      503, Unavailable(std::to_string(requests_max) +
                       " requests are being answered here, the most at a time: nothing was done; "
                       "try again soon"));
  problem.more.set_reason(v1::REASON_LIMIT);
  const std::string body = WriteProblem(problem);
  return "HTTP/1.1 503 Service Unavailable\r\nContent-Type: " + std::string(kProblemType) +
         "\r\nContent-Length: " + std::to_string(body.size()) +
         "\r\nRetry-After: 1\r\nConnection: close\r\n\r\n" + body;
}

// Counts while it lives.
class Counted {
 public:
  explicit Counted(std::atomic<size_t>& count) : count_(count), number_(++count) {}
  ~Counted() { --count_; }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

  size_t number() const { return number_; }

 private:
  std::atomic<size_t>& count_;
  const size_t number_;
};

}  // namespace

BoundedServer::BoundedServer(std::unique_ptr<tls::RenewedContext> tls, const ReceiveLimits& limits,
                             size_t requests_max)
    : tls_(std::move(tls)), limits_(limits), requests_max_(requests_max) {
  new_task_queue = [this] {
    ::listen(svr_sock_, kBacklog);
    return new http::BoundedQueue(requests_max_ + kRefusingThreads);
  };
}

bool BoundedServer::process_and_close_socket(socket_t socket) {
  const Counted counted(requests_);
  const bool refuse = counted.number() > requests_max_;
  ReceiveLimits limits = limits_;
  if (refuse) limits.time = kRefusedWithin;
  const std::shared_ptr<SSL_CTX> tls = tls_ == nullptr ? nullptr : tls_->Current();
  Connection connection(socket, tls.get(), limits);
  if (!connection.ShakeHands()) {
    // In gRPC's words, for who looks for them.
    LogInfo("http_refused", {{"why", "Handshake failed: " + tls::TakeErrors()}});
    return false;
  }
  if (refuse) {
    httplib::Stream& stream = connection;
    return stream.write(Busy(requests_max_)) > 0;
  }
  bool closed = false;
  auto adjust = [&connection](httplib::Request& request) {
    request.headers.erase(kCallerHeader);
    request.headers.emplace(kCallerHeader, connection.Peer());
    http::CompressByGzipOnly(request);
  };
  // cpp-httplib 0.18 takes the remote and local address as arguments. No handler reads them.
  const auto process = [&](auto& server) {
    constexpr bool kClose = true;
    if constexpr (std::is_invocable_v<decltype(&BoundedServer::process_request), decltype(server),
                                      Connection&, bool, bool&, decltype(adjust)>) {
      return server.process_request(connection, kClose, closed, adjust);
    } else {
      return server.process_request(connection, "", 0, "", 0, kClose, closed, adjust);
    }
  };
  return process(*this);
}

}  // namespace assent::http_api
