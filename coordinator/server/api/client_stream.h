// The calls of one client process over a stream of gRPC (TransactionService's Converse).
#pragma once

#include <grpcpp/support/server_callback.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "assent/v1/transaction_service.pb.h"
#include "base/mutex.h"
#include "coordinator/server/api/conversation.h"

namespace assent::coordinator {

// Owns itself, together with the calls that are still to be answered. Thread-safe.
class ClientStream final : public grpc::ServerBidiReactor<grpc::ByteBuffer, v1::ClientAnswers>,
                           public Conversation {
 public:
  // Answers that wait for a client that reads none; then its stream is ended.
  static constexpr int kAnswersMax = 100'000;

  using Gone = std::function<void(const std::shared_ptr<ClientStream>&)>;
  // `client`: as rpc::ClientOf. `gone` is called last, when the stream is over. `entry` must
  // outlive the stream.
  static std::shared_ptr<ClientStream> Make(const EntryPoint& entry, std::string client, Gone gone);

  // To be called once.
  void Start();
  // Ends the stream, when what is being written is written.
  void Close() EXCLUDES(mutex_);

 private:
  ClientStream(const EntryPoint& entry, std::string client, Gone gone)
      : Conversation(entry, std::move(client)), gone_(std::move(gone)) {}

  void OnReadDone(bool ok) override EXCLUDES(mutex_);
  void OnWriteDone(bool ok) override EXCLUDES(mutex_);
  void OnDone() override;

  void Gather(const v1::ClientAnswer& answer) override EXCLUDES(mutex_);
  // Writes what has gathered, unless a write is under way: then that is followed by another.
  void Flush() override EXCLUDES(mutex_);
  void End(const grpc::Status& status) EXCLUDES(mutex_);

  const Gone gone_;
  grpc::ByteBuffer encoded_;    // Of the read that is under way.
  v1::ClientCalls incoming_;    // Of its callback.
  v1::ClientAnswers outgoing_;  // Of the write that is under way.

  Mutex mutex_;
  bool writing_ GUARDED_BY(mutex_) = false;
  bool ended_ GUARDED_BY(mutex_) = false;  // Nothing more is to be said.
  grpc::Status end_ GUARDED_BY(mutex_);
  v1::ClientAnswers gathered_ GUARDED_BY(mutex_);
  std::shared_ptr<ClientStream> self_;  // As long as the stream lives.
};

}  // namespace assent::coordinator
