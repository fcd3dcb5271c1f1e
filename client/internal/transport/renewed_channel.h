// A channel to a coordinator that is replaced when the client's certificate changes.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "assent/v1/transaction_service.grpc.pb.h"
#include "base/mutex.h"
#include "client/internal/transport/credentials.h"

namespace assent::client::internal {

// Thread-safe. A call that is in progress keeps its channel.
class RenewedChannel {
 public:
  using Dial =
      std::function<std::shared_ptr<grpc::Channel>(std::shared_ptr<grpc::ChannelCredentials>)>;
  struct Grpc {
    std::shared_ptr<grpc::ChannelCredentials> credentials;
    std::shared_ptr<grpc::Channel> channel;
    std::unique_ptr<v1::TransactionService::Stub> stub;
  };

  RenewedChannel(Credentials credentials, Dial dial)
      : credentials_(std::move(credentials)), dial_(std::move(dial)) {}

  std::shared_ptr<const Grpc> Current() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    auto credentials = credentials_.ForGrpc();
    if (grpc_ == nullptr || grpc_->credentials != credentials) {
      auto channel = dial_(credentials);
      grpc_ = std::make_shared<const Grpc>(
          Grpc{std::move(credentials), channel, v1::TransactionService::NewStub(channel)});
    }
    return grpc_;
  }

  // The next call of Current makes a channel with a connection of its own.
  void Drop() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    grpc_ = nullptr;
  }

 private:
  const Credentials credentials_;
  const Dial dial_;
  Mutex mutex_;
  std::shared_ptr<const Grpc> grpc_ GUARDED_BY(mutex_);
};

}  // namespace assent::client::internal
