// One stream to a coordinator, from hello to close, independent of the transport.
#pragma once

#include <grpcpp/client_context.h>

#include <atomic>
#include <deque>
#include <optional>

#include "assent/v1/agent_link.pb.h"
#include "base/access/guard.h"
#include "base/clock.h"
#include "base/rpc/link_metrics.h"
#include "participant-agent/server/state/coordinator_link.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

// Posts LinkWelcomed, then LinkMessage for each non-empty message, then LinkDown, all on behalf of
// its link. Posts nothing if no welcome arrives. Thread-safe.
class LinkStream {
 public:
  // All outlive the stream.
  struct Owner {
    CoordinatorLink* link;
    EventInbox& driver;
    rpc::LinkMetrics& metrics;
    const access::Guard* guard = nullptr;
  };

  // Only once it has ended.
  virtual ~LinkStream() = default;

  // As CoordinatorLink::Send. Drops messages before the welcome and while the queue is full;
  // senders retry as needed.
  virtual void Send(const AgentInput& said) = 0;
  // Sends a heartbeat if the stream has been idle that long. Returns when to call it again.
  virtual MonotonicTime KeepAlive(Duration heartbeat) = 0;
  // Ends it, from any thread.
  virtual void Cancel() = 0;
  // Waits for the stream to end, at most until `until`, and returns the coordinator's status if it
  // has ended. One thread calls this repeatedly until then.
  virtual std::optional<grpc::Status> WaitEnd(MonotonicTime until) = 0;
  // For the reading thread, or after the stream has ended.
  bool welcomed() const { return welcomed_; }

  MonotonicTime LastHeard() const { return heard_.load(std::memory_order_relaxed); }
  // The expiry of the coordinator's certificate, in Unix seconds. 0 without a certificate or before
  // the welcome.
  int64_t certificate_end() const { return certificate_end_.load(std::memory_order_relaxed); }

 protected:
  explicit LinkStream(const Owner& owner)
      : owner_(owner), heard_(std::chrono::steady_clock::now()) {}

  // ---- One thread at a time

  // Returns false if a welcome was expected and this is another message, or if the node is revoked.
  bool Hear(v1::CoordinatorMessage& message);
  // Called before LinkWelcomed is posted. Send must work from then on.
  virtual void Open() = 0;
  void HeardAll();

  // For a call that the coordinator has answered.
  void NoteCertificate(const grpc::ClientContext& context);
  // Appends the message to `pieces`, split to a size that every coordinator accepts.
  static void Cut(v1::AgentMessage message, std::deque<v1::AgentMessage>* pieces);
  static void BeforeSending(v1::AgentMessage& message);
  void AfterSending(const v1::AgentMessage& message) const;

 private:
  bool IsRevoked();

  const Owner owner_;
  std::atomic<MonotonicTime> heard_;
  std::atomic<int64_t> certificate_end_{0};
  bool welcomed_ = false;
  access::IdentityPtr node_ = access::Anonymous();
  uint64_t checked_version_ = 0;  // Of the last policy that did not revoke the node.
};

}  // namespace assent::agent
