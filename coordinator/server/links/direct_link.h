// The link of an agent over a direct connection.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "base/direct/connection.h"
#include "coordinator/server/links/agent_link.h"

namespace assent::coordinator {

class DirectLink final : public AgentLink {
 public:
  // Send buffer limit for a slow agent. Beyond it the link is closed, and everything is resent when
  // the agent reconnects.
  static constexpr size_t kWaitingBytesMax = 64 << 20;

  DirectLink(LinkId id, std::string peer, access::IdentityPtr identity, const LinkShared& shared,
             std::shared_ptr<direct::Connection> connection)
      : AgentLink(id, std::move(peer), std::move(identity), shared),
        connection_(std::move(connection)) {}

  // ---- The connection's reader thread only

  void Take(const direct::Frame& frame);
  // The connection has ended.
  void Gone() const;

  void Send(AgentOutput batch) override;
  void Close(Status why) override;
  void KeepAlive(MonotonicTime said_before) override;
  void CloseSilent() override { Drop("agent_silent"); }

 private:
  void Welcome(v1::CoordinatorMessage welcome) override;
  void Refuse(grpc::Status why) override { connection_->End(why); }
  void Add(v1::CoordinatorMessage& message);
  void Drop(const char* why);

  const std::shared_ptr<direct::Connection> connection_;
  std::atomic<bool> welcomed_ = false;
  std::atomic<MonotonicTime> said_{};
  // The reader thread only.
  bool greeted_ = false;
  v1::AgentMessage incoming_;
};

}  // namespace assent::coordinator
