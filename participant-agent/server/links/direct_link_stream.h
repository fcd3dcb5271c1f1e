// A stream to a coordinator over a direct connection. The thread that waits for its end reads it.
#pragma once

#include <atomic>
#include <memory>

#include "base/direct/connection.h"
#include "participant-agent/server/links/link_stream.h"

namespace assent::agent {

class DirectLinkStream final : public LinkStream {
 public:
  // `offer`: the call by which the connection was offered.
  DirectLinkStream(std::shared_ptr<direct::Connection> connection, const grpc::ClientContext& offer,
                   const v1::Hello& hello, const Owner& owner);

  void Send(const AgentInput& said) override;
  MonotonicTime KeepAlive(Duration heartbeat) override;
  void Cancel() override { connection_->Close(grpc::Status::CANCELLED); }
  std::optional<grpc::Status> WaitEnd(MonotonicTime until) override;

 private:
  void Open() override { open_ = true; }
  void Say(v1::AgentMessage message);

  const std::shared_ptr<direct::Connection> connection_;
  std::atomic<bool> open_ = false;
  std::atomic<MonotonicTime> said_;
  v1::CoordinatorMessage incoming_;
};

}  // namespace assent::agent
