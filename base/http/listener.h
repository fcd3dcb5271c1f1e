// The HTTP server behind http_listen and api_listen. One thread does all I/O asynchronously; a
// request gets a worker thread only once it has arrived completely.
//
// A connection carries one request. With keep-alive, the server might close an idle connection just
// as the next request is sent, and the client could not tell whether that request had run.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "base/access/guard.h"
#include "base/http/message.h"
#include "base/status.h"
#include "base/tls/files.h"

namespace assent::http {

struct ListenerOptions {
  std::string option;   // The option that holds the address, for messages.
  std::string address;  // HOST:PORT.
  tls::TlsFiles tls;    // Empty: clear text.
  size_t body_bytes_max = 0;
  // Requests that are handled at the same time. Further ones are refused with 503.
  size_t requests_max = 1;
  // The handler is quick and changes nothing. Requests beyond requests_max then wait for a thread,
  // and a connection may be closed to make room for another even while it is being answered.
  bool read_only = false;
  std::chrono::milliseconds request_timeout{30'000};  // For the TLS handshake and the request.
  std::chrono::milliseconds idle_timeout{30'000};     // For each read and write.
  // Runs on a worker thread, and may block.
  std::function<Response(const Request&)> handle;
  // The response for a status of the server itself: 400, 413, 414, 500 or 503. Must not block.
  std::function<Response(int status)> refuse;
  access::Guard* guard = nullptr;  // If set, it closes the connections of revoked clients.
};

class Listener {
 public:
  // Errors: those of net::CheckCanListen; FAILED_PRECONDITION: the TLS files are invalid.
  static Result<std::unique_ptr<Listener>> Start(ListenerOptions options);
  // Drops incomplete requests, and waits for the responses to the others.
  ~Listener();

 private:
  class Connection;
  struct Loop;
  explicit Listener(std::unique_ptr<Loop> loop);

  const std::unique_ptr<Loop> loop_;
};

}  // namespace assent::http
