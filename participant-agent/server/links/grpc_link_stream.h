// A gRPC stream to a coordinator.
//
// Reads and writes run in gRPC callbacks, so no thread blocks. Messages sent during a write are
// batched into the next one. On an idle stream the write starts on the sender's thread, since a
// handoff would cost more than the write.
//
// gRPC's callback threads may sleep for 100 ms after an idle second, which a commit must not wait
// out: the process keeps them awake (base/rpc/keep_awake.h).
#pragma once

#include <grpcpp/client_context.h>
#include <grpcpp/support/client_callback.h>

#include <deque>
#include <memory>
#include <optional>

#include "assent/v1/agent_link.grpc.pb.h"
#include "base/mutex.h"
#include "participant-agent/server/links/link_stream.h"

namespace assent::agent {

class GrpcLinkStream final
    : public LinkStream,
      public grpc::ClientBidiReactor<v1::AgentMessage, v1::CoordinatorMessage> {
 public:
  static constexpr size_t kOutgoingItemsMax = 100'000;

  // Dials.
  static std::shared_ptr<LinkStream> Start(v1::AgentLink::Stub& stub, const v1::Hello& hello,
                                           const Owner& owner);

  void Send(const AgentInput& said) override EXCLUDES(mutex_);
  MonotonicTime KeepAlive(Duration heartbeat) override EXCLUDES(mutex_);
  void Cancel() override EXCLUDES(mutex_);
  std::optional<grpc::Status> WaitEnd(MonotonicTime until) override EXCLUDES(mutex_);

 private:
  explicit GrpcLinkStream(const Owner& owner) : LinkStream(owner) {}

  void OnReadDone(bool ok) override EXCLUDES(mutex_);
  void OnWriteDone(bool ok) override EXCLUDES(mutex_);
  void OnDone(const grpc::Status& status) override EXCLUDES(mutex_);

  void Open() override EXCLUDES(mutex_);
  // Starts the next write. Current writer only.
  void Write() EXCLUDES(mutex_);

  grpc::ClientContext context_;
  v1::CoordinatorMessage incoming_;  // Owned by the pending read, then by its callback.

  // Owned by the current writer.
  std::deque<v1::AgentMessage> outgoing_;

  Mutex mutex_;
  CondVar changed_;
  // A write is in progress or about to start. Initially true, for the hello.
  bool writing_ GUARDED_BY(mutex_) = true;
  bool open_ GUARDED_BY(mutex_) = false;  // Between the welcome and the end of reading.
  bool read_all_ GUARDED_BY(mutex_) = false;
  bool overdue_ GUARDED_BY(mutex_) = false;  // KeepAlive has seen read_all_.
  v1::AgentMessage gathered_ GUARDED_BY(mutex_);
  size_t gathered_items_ GUARDED_BY(mutex_) = 0;
  MonotonicTime said_ GUARDED_BY(mutex_){};
  std::optional<grpc::Status> end_ GUARDED_BY(mutex_);
};

}  // namespace assent::agent
