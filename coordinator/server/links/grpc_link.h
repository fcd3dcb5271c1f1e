// The link of an agent over a stream of gRPC.
//
// No thread waits on it. Reads and writes go on in gRPC's callbacks; what shall be said while a
// write is under way gathers, and goes out together when that write is done. A write that finds the
// line free starts on the thread that wants to speak: a hand-over would cost more than the write.
#pragma once

#include <grpcpp/server_context.h>
#include <grpcpp/support/server_callback.h>

#include <functional>
#include <memory>
#include <vector>

#include "base/mutex.h"
#include "coordinator/server/links/agent_link.h"

namespace assent::coordinator {

// Owns itself as long as the stream lives.
class GrpcLink final : public AgentLink,
                       public grpc::ServerBidiReactor<v1::AgentMessage, v1::CoordinatorMessage> {
 public:
  // Batches that wait for a slow agent; then its link is closed, and everything is said anew when
  // it dials again.
  static constexpr size_t kBatchesMax = 10'000;

  // For a stream that has just come in; `context` is that of its call. `gone` is called last, when
  // the stream is over.
  static std::shared_ptr<GrpcLink> Start(LinkId id, grpc::CallbackServerContext* context,
                                         const LinkShared& shared,
                                         std::function<void(AgentLink*)> gone);

  void Send(AgentOutput batch) override EXCLUDES(mutex_);
  void Close(Status why) override EXCLUDES(mutex_);
  void KeepAlive(MonotonicTime said_before) override EXCLUDES(mutex_);
  void CloseSilent() override EXCLUDES(mutex_);

 private:
  GrpcLink(LinkId id, grpc::CallbackServerContext* context, const LinkShared& shared,
           std::function<void(AgentLink*)> gone);

  void OnReadDone(bool ok) override EXCLUDES(mutex_);
  void OnWriteDone(bool ok) override EXCLUDES(mutex_);
  void OnDone() override EXCLUDES(mutex_);

  void Welcome(v1::CoordinatorMessage welcome) override EXCLUDES(mutex_);
  void Refuse(grpc::Status why) override EXCLUDES(mutex_);
  // Says goodbye: at once, or when the write that is under way is done.
  void End(grpc::Status status) EXCLUDES(mutex_);
  void Drop(const char* why) REQUIRES(mutex_);
  void Cancel() REQUIRES(mutex_);
  // By whoever has the pen: starts the next write.
  void Write() EXCLUDES(mutex_);

  const std::function<void(AgentLink*)> gone_;

  // Of the read that is under way, then of its callback.
  v1::AgentMessage incoming_;
  bool welcomed_ = false;

  // Of whoever has the pen.
  std::vector<v1::CoordinatorMessage> outgoing_;
  size_t written_ = 0;

  Mutex mutex_;
  // A write is under way or about to be: the pen is taken. From the start, as the welcome comes
  // first.
  bool writing_ GUARDED_BY(mutex_) = true;
  bool closed_ GUARDED_BY(mutex_) = false;  // Nothing more is to be said.
  bool ending_ GUARDED_BY(mutex_) = false;  // `end_` is to be said once the pen is free.
  grpc::Status end_ GUARDED_BY(mutex_);
  MonotonicTime said_ GUARDED_BY(mutex_){};
  std::vector<AgentOutput> gathered_ GUARDED_BY(mutex_);
  grpc::CallbackServerContext* context_ GUARDED_BY(mutex_);  // Null once the stream is over.
  std::shared_ptr<AgentLink> self_;                          // As long as the stream lives.
};

}  // namespace assent::coordinator
