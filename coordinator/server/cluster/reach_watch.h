// Decides when a leader that agents or clients cannot reach transfers leadership. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace assent::coordinator {

inline constexpr std::chrono::seconds kReachRound{3};

struct NodeReach {
  std::set<std::string> resources{};  // Of its connected agents.
  uint64_t redirected_calls = 0;
  std::chrono::milliseconds uptime{};
};

// One node's view of one group, taken every kReachRound.
struct ReachSample {
  uint64_t leader = 0;        // 0: unknown.
  uint64_t client_calls = 0;  // Received by this node, in all groups.
  NodeReach own{};
  std::map<uint64_t, NodeReach> voters{};  // The other voters that answered.
};

struct ReachTransfer {
  enum class Cause : uint8_t { kAgents, kClients };
  uint64_t to = 0;
  Cause cause = Cause::kAgents;

  bool operator==(const ReachTransfer&) const = default;
};

// `samples`: consecutive samples of the leader, oldest first. A successor always has all of the
// leader's resources, so a lasting partition cannot move leadership in a circle.
std::optional<ReachTransfer> ChooseSuccessor(const std::deque<ReachSample>& samples);

// Keeps the samples of one group, and spaces out repeated transfers.
class ReachWatch {
 public:
  explicit ReachWatch(uint64_t self) : self_(self) {}

  std::optional<ReachTransfer> Step(ReachSample sample);
  // Whether the next sample needs resources and voters, if `leader` leads.
  bool NeedsVoters(uint64_t leader) const;
  // The nodes that balancing must avoid, because they would transfer leadership again.
  std::set<uint64_t> Unreached() const;

 private:
  // A former leader to which this node kept referring clients.
  struct Suspect {
    uint64_t until_round = 0;
    std::optional<uint64_t> redirected_calls{};
  };

  void ReviewSuspects(const ReachSample& sample);

  const uint64_t self_;
  std::deque<ReachSample> samples_;  // All under the same leader.
  std::map<uint64_t, Suspect> suspects_;
  uint64_t round_ = 0;
  uint64_t last_transfer_ = 0;  // A round.
  uint64_t pause_ = 0;          // Rounds between that transfer and the next.
};

}  // namespace assent::coordinator
