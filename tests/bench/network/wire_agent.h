// An agent without databases: real links, and a thread that approves every request.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <unordered_map>
#include <vector>

#include "base/mutex.h"
#include "base/rpc/keep_awake.h"
#include "participant-agent/server/links/link.h"
#include "tests/bench/measurement/histogram.h"

namespace assent::bench {

class WireAgent {
 public:
  // The resource that it serves.
  static constexpr const char* kResource = "wire";

  // Starts connecting. The agent is usable once WaitWelcomed has returned true.
  explicit WireAgent(const std::string& coordinator,
                     std::shared_ptr<rpc::RenewedChannelCredentials> credentials =
                         *rpc::RenewedChannelCredentials::Make({}))
      : WireAgent(std::vector<std::string>{coordinator}, 1, std::move(credentials)) {}
  // Connects to the nodes of a cluster, each of which has `groups` groups.
  WireAgent(const std::vector<std::string>& coordinators, uint32_t groups,
            std::shared_ptr<rpc::RenewedChannelCredentials> credentials =
                *rpc::RenewedChannelCredentials::Make({}));
  ~WireAgent();
  WireAgent(const WireAgent&) = delete;
  WireAgent& operator=(const WireAgent&) = delete;

  // Waits for a welcome on every link.
  bool WaitWelcomed(std::chrono::milliseconds most) EXCLUDES(mutex_);

  // The leader node of each group, if known.
  std::vector<std::optional<size_t>> Leaders() EXCLUDES(mutex_);

  // Registers one branch of the transaction, and waits for its gid or an error.
  Status Register(const std::string& gtrid_text) EXCLUDES(mutex_);

  // The number of votes requested from this agent.
  uint64_t votes() const { return votes_.load(); }

  // Repeatedly registers the same branch of each transaction, with one request in flight for each,
  // until `length` has passed. Returns the number of responses and their latencies.
  struct Echo {
    uint64_t answers = 0;
    Histogram latency;
  };
  Result<Echo> EchoRegistrations(const std::vector<std::string>& gtrids,
                                 std::chrono::milliseconds length) EXCLUDES(mutex_);

 private:
  // One call of Register. Each has its own condition variable, because waking all waiters would
  // cost more than the measured operation.
  struct Waiter {
    CondVar answered;
    std::optional<Status> status;
  };
  struct Loop {  // A request that is resent after each response.
    Gtrid gtrid;
    MonotonicTime sent{};
  };

  // One group at one node.
  struct Seat {
    std::unique_ptr<agent::Link> link;
    uint32_t group = 0;
    size_t node = 0;
    bool welcomed = false;
    bool leads = false;
    uint64_t term = 0;
  };

  void Run();
  void Note(const agent::CoordinatorLink* from, const link::LeadershipNews& news) EXCLUDES(mutex_);
  Seat* LeaderOf(uint32_t group) REQUIRES(mutex_);
  bool AllWelcomed() const REQUIRES(mutex_);
  void Hear(const link::AgentOutput& said, link::AgentInput* reply) EXCLUDES(mutex_);
  // Returns the waiter to wake, if any.
  std::shared_ptr<Waiter> Hear(const link::RegisterAnswer& answer, link::AgentInput* reply)
      REQUIRES(mutex_);
  static void Ask(uint64_t request, const Gtrid& gtrid, link::AgentInput* said);

  rpc::KeepAwake keep_awake_;
  agent::EventInbox inbox_{agent::kInboxMax};
  Mutex mutex_;
  CondVar changed_;
  uint64_t next_request_ GUARDED_BY(mutex_) = 1;
  std::unordered_map<uint64_t, std::shared_ptr<Waiter>> waiting_ GUARDED_BY(mutex_);
  std::unordered_map<uint64_t, Loop> loops_ GUARDED_BY(mutex_);
  MonotonicTime loops_end_ GUARDED_BY(mutex_){};
  Echo echo_ GUARDED_BY(mutex_);
  Status echo_failed_ GUARDED_BY(mutex_);
  std::atomic<uint64_t> votes_ = 0;
  const uint32_t groups_;
  std::vector<Seat> seats_;  // The links never change; their state does, under the mutex.
  std::thread thread_;
};

}  // namespace assent::bench
