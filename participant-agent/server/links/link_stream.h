// One stream to a coordinator, from its hello to its end, whatever carries it.
#pragma once

#include <grpcpp/client_context.h>

#include <atomic>
#include <deque>
#include <optional>

#include "assent/v1/agent_link.pb.h"
#include "base/clock.h"
#include "base/rpc/link_metrics.h"
#include "participant-agent/server/state/coordinator_link.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

// Tells the driver LinkWelcomed, then LinkSaid for each message with content, then LinkDown; all of
// its link, or nothing of it if it was not welcomed. Thread-safe.
class LinkStream {
 public:
  // All outlive the stream.
  struct Owner {
    CoordinatorLink* link;
    EventInbox& driver;
    rpc::LinkMetrics& metrics;
  };

  // Only once it has ended.
  virtual ~LinkStream() = default;

  // As CoordinatorLink::Send; drops what is said before the welcome, and while too much waits
  // (whoever needs it repeats it).
  virtual void Send(const AgentInput& said) = 0;
  // Sends a heartbeat if nothing was said for so long. Answers when it is to be called again.
  virtual MonotonicTime KeepAlive(Duration heartbeat) = 0;
  // Ends it, from any thread.
  virtual void Cancel() = 0;
  // Waits until it has ended, at most until `until`: what the coordinator ended it with, if it did.
  // One thread calls it until it has.
  virtual std::optional<grpc::Status> WaitEnd(MonotonicTime until) = 0;
  // For the thread that hears it, and once it has ended.
  bool welcomed() const { return welcomed_; }

  MonotonicTime LastHeard() const { return heard_.load(std::memory_order_relaxed); }
  // When the certificate that the coordinator has shown ends, in seconds since 1970; 0: none, or
  // not welcomed yet.
  int64_t certificate_end() const { return certificate_end_.load(std::memory_order_relaxed); }

 protected:
  explicit LinkStream(const Owner& owner)
      : owner_(owner), heard_(std::chrono::steady_clock::now()) {}

  // ---- Of one thread at a time

  // False: it had to be the welcome, and is not.
  bool Hear(v1::CoordinatorMessage& message);
  // Before the driver hears of the welcome: Send is to work from now on.
  virtual void Open() = 0;
  void HeardAll();

  // Of a call that the coordinator has answered.
  void NoteCertificate(const grpc::ClientContext& context);
  // Appends the message to `pieces`, cut into ones that any coordinator takes.
  static void Cut(v1::AgentMessage message, std::deque<v1::AgentMessage>* pieces);
  static void BeforeSending(v1::AgentMessage& message);
  void AfterSending(const v1::AgentMessage& message) const;

 private:
  const Owner owner_;
  std::atomic<MonotonicTime> heard_;
  std::atomic<int64_t> certificate_end_{0};
  bool welcomed_ = false;
};

}  // namespace assent::agent
