// A client's direct connection to one server, if it has one. It is dialled beside the calls, which
// go by gRPC until it stands and again once it has ended: no call waits for it.
#pragma once

#include <functional>
#include <memory>
#include <thread>

#include "base/direct/calls.h"
#include "base/direct/dial.h"
#include "base/mutex.h"

namespace assent::direct {

// Thread-safe.
class Route {
 public:
  // Larger requests go by gRPC, so that they hold up no others and meet its limits.
  static constexpr size_t kRequestBytesMax = 64 << 10;
  static bool Takes(const Message& request) { return request.ByteSizeLong() <= kRequestBytesMax; }

  using TlsContext = std::function<std::shared_ptr<SSL_CTX>()>;

  // `tls`, if set, replaces that of the target for each connection.
  explicit Route(Target target, TlsContext tls = nullptr)
      : target_(std::move(target)), tls_(std::move(tls)) {}
  ~Route();
  Route(const Route&) = delete;
  Route& operator=(const Route&) = delete;

  // Null: none stands.
  std::shared_ptr<Calls> Current() EXCLUDES(mutex_);
  // It has a connection, of whose end it has not heard.
  bool IsDialled() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return calls_ != nullptr && !calls_->closed();
  }
  // A server has answered a call on this channel: dials it, if that is due.
  void Answered(std::shared_ptr<grpc::Channel> channel) EXCLUDES(mutex_);

 private:
  const Target target_;
  const TlsContext tls_;
  Mutex mutex_;
  std::shared_ptr<Calls> calls_ GUARDED_BY(mutex_);  // Shared with the calls under way.
  std::shared_ptr<Dial> dial_ GUARDED_BY(mutex_);    // Shared with its thread. Null: none runs.
  Tries tries_ GUARDED_BY(mutex_);
  std::thread thread_;
};

}  // namespace assent::direct
