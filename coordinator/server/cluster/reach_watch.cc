#include "coordinator/server/cluster/reach_watch.h"

#include <algorithm>
#include <utility>

namespace assent::coordinator {
namespace {

// An agent that starts, or has lost a link, connects to every node within the time that these span.
constexpr size_t kAgentSamples = 3;
constexpr size_t kClientSamples = 5;

constexpr uint64_t kFirstPauseRounds = std::chrono::seconds(30) / kReachRound;
constexpr uint64_t kPauseRoundsMax = std::chrono::minutes(4) / kReachRound;
constexpr uint64_t kSuspectRounds = std::chrono::hours(1) / kReachRound;

// Whether, in each of the last `count` samples, `voter` has the leader's resources and `extra`
// more.
bool HasResources(const std::deque<ReachSample>& samples, size_t count, uint64_t voter,
                  size_t extra) {
  if (samples.size() < count) return false;
  return std::all_of(
      samples.end() - static_cast<ptrdiff_t>(count), samples.end(), [&](const ReachSample& sample) {
        const auto other = sample.voters.find(voter);
        return other != sample.voters.end() &&
               other->second.resources.size() >= sample.own.resources.size() + extra &&
               std::ranges::includes(other->second.resources, sample.own.resources);
      });
}

// A single burst is not enough: the counter must grow in both halves of the period.
template <typename Counter>
bool KeepsGrowing(const std::deque<ReachSample>& samples, Counter counter) {
  if (samples.size() < kClientSamples) return false;
  const size_t first = samples.size() - kClientSamples;
  const uint64_t middle = counter(samples[first + kClientSamples / 2]);
  return counter(samples[first]) < middle && middle < counter(samples.back());
}

bool HasTheClients(const std::deque<ReachSample>& samples, uint64_t voter) {
  return HasResources(samples, kClientSamples, voter, 0) &&
         samples[samples.size() - kClientSamples].client_calls == samples.back().client_calls &&
         KeepsGrowing(samples, [voter](const ReachSample& sample) {
           return sample.voters.at(voter).redirected_calls;
         });
}

}  // namespace

std::optional<ReachTransfer> ChooseSuccessor(const std::deque<ReachSample>& samples) {
  if (samples.empty()) return std::nullopt;
  std::optional<ReachTransfer> best;
  size_t most = 0;
  for (const auto& [voter, reach] : samples.back().voters) {
    if (best && reach.resources.size() <= most) continue;
    const bool agents = HasResources(samples, kAgentSamples, voter, 1);
    if (!agents && !HasTheClients(samples, voter)) continue;
    best = {voter, agents ? ReachTransfer::Cause::kAgents : ReachTransfer::Cause::kClients};
    most = reach.resources.size();
  }
  return best;
}

std::optional<ReachTransfer> ReachWatch::Step(ReachSample sample) {
  ++round_;
  if (!samples_.empty() && samples_.back().leader != sample.leader) {
    if (KeepsGrowing(samples_, [](const ReachSample& one) { return one.own.redirected_calls; })) {
      suspects_[samples_.back().leader] = {.until_round = round_ + kSuspectRounds};
    }
    samples_.clear();
  }
  ReviewSuspects(sample);
  samples_.push_back(std::move(sample));
  if (samples_.size() > kClientSamples) samples_.pop_front();
  if (samples_.back().leader != self_) return std::nullopt;

  const uint64_t since = round_ - last_transfer_;
  // A transfer interrupts no commit at a leader without resources.
  if (since < pause_ && !samples_.back().own.resources.empty()) return std::nullopt;
  const std::optional<ReachTransfer> transfer = ChooseSuccessor(samples_);
  if (!transfer) return std::nullopt;
  if (since > 2 * kPauseRoundsMax) pause_ = 0;
  pause_ = std::clamp(2 * pause_, kFirstPauseRounds, kPauseRoundsMax);
  last_transfer_ = round_;
  samples_.clear();
  return transfer;
}

// A suspect is cleared if a client reaches it, or if it lost leadership by stopping.
void ReachWatch::ReviewSuspects(const ReachSample& sample) {
  for (auto it = suspects_.begin(); it != suspects_.end();) {
    Suspect& suspect = it->second;
    const auto node = sample.voters.find(it->first);
    const bool stayed_up =
        node != sample.voters.end() && node->second.uptime >= kClientSamples * kReachRound;
    if (stayed_up && !suspect.redirected_calls)
      suspect.redirected_calls = node->second.redirected_calls;
    const bool remains = stayed_up && round_ < suspect.until_round &&
                         suspect.redirected_calls == node->second.redirected_calls;
    it = remains ? std::next(it) : suspects_.erase(it);
  }
}

bool ReachWatch::NeedsVoters(uint64_t leader) const {
  return leader == self_ || !suspects_.empty() ||
         (!samples_.empty() && samples_.back().leader != leader);
}

std::set<uint64_t> ReachWatch::Unreached() const {
  std::set<uint64_t> nodes;
  for (const auto& [node, suspect] : suspects_) nodes.insert(node);
  if (samples_.empty()) return nodes;
  for (const auto& [voter, reach] : samples_.back().voters) {
    if (!HasResources(samples_, 1, voter, 0)) nodes.insert(voter);
  }
  return nodes;
}

}  // namespace assent::coordinator
