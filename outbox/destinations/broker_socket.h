// A connection to a broker, plain or with TLS. Every wait has a deadline and can be interrupted.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/socket/sockets.h"
#include "base/socket/stream.h"
#include "base/status.h"
#include "base/tls/files.h"

namespace assent::outbox {

// Not thread-safe. All errors are UNAVAILABLE, except for DEADLINE_EXCEEDED.
class BrokerSocket {
 public:
  using Deadline = std::chrono::steady_clock::time_point;
  // For Transfer: does only what is possible at once.
  static constexpr Deadline kNoWait = Deadline::min();

  // Setting `interrupted` ends every wait. It must outlive the socket.
  explicit BrokerSocket(const std::atomic<bool>& interrupted) : interrupted_(interrupted) {}

  // With `tls`, it verifies the peer for `host`; without a CA file, by the system's authorities.
  Status Connect(const std::string& host, const std::string& port,
                 const std::optional<tls::TlsFiles>& tls, Deadline deadline);

  void Queue(std::string_view bytes) { output_ += bytes; }
  size_t queued_bytes() const { return output_.size(); }
  // Sends queued bytes, and appends received ones to `input`. Returns once either has happened.
  Status Transfer(std::string& input, Deadline deadline);

 private:
  Result<std::vector<net::SocketAddress>> Resolve(const std::string& host, const std::string& port,
                                                  Deadline deadline) const;
  Result<net::Fd> Dial(const std::vector<net::SocketAddress>& addresses, Deadline deadline) const;
  Status MayWait(Deadline deadline) const;
  Status Await(int fd, short events, Deadline deadline) const;
  Status AwaitStream(Deadline deadline) const;

  const std::atomic<bool>& interrupted_;
  std::unique_ptr<net::Stream> stream_;
  std::string output_;
};

}  // namespace assent::outbox
