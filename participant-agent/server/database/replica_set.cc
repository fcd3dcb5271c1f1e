#include "participant-agent/server/database/replica_set.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "base/log/log.h"
#include "participant-agent/core/retry_pause.h"

namespace assent::agent {
namespace {

using adapters::LogPosition;
using adapters::ReplicaProblem;

constexpr char kCatchUp[] =
    "check that replication is running and keeping up, or raise replica_lag_max_ms; the replica is "
    "used again automatically";

std::string InMilliseconds(Duration time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(time).count()) +
         " ms";
}

ReplicaProblem Lagging(const LogPosition& replayed, const LogPosition& written, Duration lag_max) {
  constexpr size_t kShownMax = 200;
  return {.found = "the replica is not known to have reached the primary's position of " +
                   InMilliseconds(lag_max) + " ago: the replica is at " +
                   replayed.position.substr(0, kShownMax) + ", the primary at " +
                   written.position.substr(0, kShownMax),
          .remedy = kCatchUp};
}

}  // namespace

ReplicaSet::ReplicaSet(std::string resource, std::vector<NamedReplica> replicas, Duration lag_max)
    : resource_(std::move(resource)),
      replicas_(std::move(replicas)),
      choice_(replicas_.size(), lag_max),
      news_(replicas_.size()),
      lag_max_(lag_max),
      look_every_(choice_.look_every()) {
  for (size_t i = 0; i < replicas_.size(); ++i) threads_.emplace_back([this, i] { Watch(i); });
}

ReplicaSet::~ReplicaSet() {
  {
    MutexLock lock(mutex_);
    stopping_ = true;
    stopped_.NotifyAll();
  }
  for (std::thread& thread : threads_) thread.join();
}

std::unique_ptr<ReplicaSet::Loan> ReplicaSet::Borrow() {
  MutexLock lock(mutex_);
  const std::optional<size_t> index = choice_.Take(std::chrono::steady_clock::now());
  return index.has_value() ? std::make_unique<Loan>(*this, *index) : nullptr;
}

void ReplicaSet::Release(size_t index) {
  MutexLock lock(mutex_);
  choice_.Release(index);
}

void ReplicaSet::Refused(size_t index, const adapters::WorkError& error) {
  MutexLock lock(mutex_);
  choice_.Refused(index, std::chrono::steady_clock::now());
  news_[index].refusal = adapters::ProblemOfReplica(error);
}

std::vector<adapters::Finding> ReplicaSet::Findings() {
  std::vector<adapters::Finding> findings;
  for (size_t i = 0; i < replicas_.size(); ++i) {
    if (std::optional<ReplicaProblem> why = WhyNoWork(i)) {
      findings.push_back({.name = "replica " + replicas_[i].address,
                          .value = "not in use: " + why->found,
                          .remedy = std::move(why->remedy)});
    }
  }
  return findings;
}

std::optional<ReplicaProblem> ReplicaSet::WhyNoWork(size_t index) {
  MutexLock lock(mutex_);
  const MonotonicTime now = std::chrono::steady_clock::now();
  if (choice_.TakesWork(index, now)) return std::nullopt;
  const ReplicaStatus& news = news_[index];
  if (news.looked.has_value()) return news.looked;
  if (choice_.Rests(index, now)) return news.refusal;
  return ReplicaProblem{
      .found =
          "the replica or the primary has not responded in the last " + InMilliseconds(lag_max_),
      .remedy =
          "check that both are running, or raise replica_lag_max_ms if network latency is high"};
}

void ReplicaSet::Watch(size_t index) {
  // With a busy primary, the first check cannot prove that a replica is fresh.
  const MonotonicTime lag_shows = std::chrono::steady_clock::now() + lag_max_;
  std::optional<std::string> told;  // The last logged remedy; empty if the replica is in use.
  RetryPause retry;
  Duration pause{};
  MonotonicTime reconnect_at{};
  do {
    if (const MonotonicTime now = std::chrono::steady_clock::now(); now >= reconnect_at) {
      replicas_[index].adapter->Disconnect();
      reconnect_at = now + adapters::kMonitorSessionMax;
    }
    const std::optional<ReplicaProblem> problem = Look(index);
    const std::optional<ReplicaProblem> why = WhyNoWork(index);
    const std::string remedy = why.has_value() ? why->remedy : "";
    const bool early =
        !told.has_value() && remedy == kCatchUp && std::chrono::steady_clock::now() < lag_shows;
    if (told != remedy && !early) {
      told = remedy;
      Tell(index, why);
    }
    pause = look_every_;
    if (problem.has_value()) {
      pause = std::max(pause,
                       retry.After(problem->needs_operator ? Trouble::kRefused : Trouble::kAway));
    } else {
      retry.Reset();
    }
  } while (Wait(pause));
}

std::optional<ReplicaProblem> ReplicaSet::Look(size_t index) {
  adapters::Replica& replica = *replicas_[index].adapter;
  const auto lose = [&](const ReplicaProblem& why) {
    MutexLock lock(mutex_);
    choice_.Lost(index);
    return news_[index].looked = why;
  };
  const auto replica_told = replica.Replayed();
  if (const auto* why = std::get_if<ReplicaProblem>(&replica_told)) return lose(*why);
  const MonotonicTime asked = std::chrono::steady_clock::now();
  const auto primary_told = replica.Written();
  if (const auto* why = std::get_if<ReplicaProblem>(&primary_told)) {
    // The last measurement of the replica remains valid, but ages.
    MutexLock lock(mutex_);
    return news_[index].looked = *why;
  }
  const LogPosition& replayed = std::get<LogPosition>(replica_told);
  const LogPosition& written = std::get<LogPosition>(primary_told);
  if (const auto why = replica.WhyNotReplica(replayed, written)) return lose(*why);

  MutexLock lock(mutex_);
  choice_.Looked(index, asked, written.position, [&](const std::string& position) {
    return replica.Includes(replayed.position, position);
  });
  news_[index].looked.reset();
  // A lagging replica becomes stale before the next check reports it.
  if (!choice_.IsFresh(index, asked + look_every_)) {
    news_[index].looked = Lagging(replayed, written, lag_max_);
  }
  return std::nullopt;
}

bool ReplicaSet::Wait(Duration pause) {
  const MonotonicTime until = std::chrono::steady_clock::now() + pause;
  MutexLock lock(mutex_);
  while (!stopping_ && stopped_.WaitUntil(mutex_, until)) {
  }
  return !stopping_;
}

void ReplicaSet::Tell(size_t index, const std::optional<ReplicaProblem>& why) const {
  const std::string& address = replicas_[index].address;
  if (!why.has_value()) {
    return LogInfo("replica_fresh", {{"resource", resource_}, {"replica", address}});
  }
  LogWarning(why->needs_operator ? "replica_unfit" : "replica_stale", {{"resource", resource_},
                                                                       {"replica", address},
                                                                       {"why", why->found},
                                                                       {"remedy", why->remedy}});
}

}  // namespace assent::agent
