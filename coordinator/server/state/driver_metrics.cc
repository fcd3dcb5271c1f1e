#include "coordinator/server/state/driver_metrics.h"

#include <utility>

namespace assent::coordinator {

void DriverMetrics::Settled(const Settle& settle, std::optional<MonotonicTime> commit_asked,
                            MonotonicTime now) {
  switch (settle.outcome) {
    case Outcome::kCommitted:
      if (settle.read_only) {
        read_only.Add();
        return;
      }
      committed.Add();
      if (settle.one_phase) one_phase.Add();
      if (commit_asked) commit_seconds.Observe(now - *commit_asked);
      return;
    case Outcome::kAborted:
      aborted.Add();
      aborted_by_cause[static_cast<size_t>(settle.abort.value_or(AbortReason{}).cause)].Add();
      return;
    case Outcome::kUnknown:
      return unknown.Add();
    case Outcome::kExpired:
      break;  // No transaction settles with this outcome.
  }
}

void DriverMetrics::Proposed(const Record& record) {
  proposals[record.index()].Add();
  proposals_waiting.Add(1);
}

void DriverMetrics::Wait(metrics::Gauge& oldest, MonotonicTime since, int64_t more) {
  std::map<MonotonicTime, int64_t>& waiting = waiting_[&oldest];
  const auto count = waiting.try_emplace(since, 0).first;
  count->second += more;
  if (count->second == 0) waiting.erase(count);
  oldest.Set(waiting.empty() ? 0 : waiting.begin()->first.time_since_epoch().count());
}

void PhaseTwoShare::Update(const PhaseTwo& core, MonotonicTime since, DriverMetrics& metrics) {
  metrics_ = &metrics;
  since_ = since;
  std::vector<Unit> now;
  for (const PhaseTwo::Branch& branch : core.branches()) {
    if (branch.phase != PhaseTwo::BranchPhase::kPending || !core.commits()) continue;
    const std::string& resource = branch.decided.bqual.resource;
    now.push_back({&metrics.in_doubt.Of(resource), &metrics.in_doubt_since.Of(resource)});
  }
  if (core.HasHeuristic()) now.push_back({&metrics.heuristic_unfinished});
  if (now == counted_) return;
  // In this order, a concurrent reader may briefly overcount but never undercounts.
  now.swap(counted_);
  Count(1);
  now.swap(counted_);
  Count(-1);
  counted_ = std::move(now);
}

void PhaseTwoShare::Count(int64_t one) {
  for (const Unit& unit : counted_) {
    unit.gauge->Add(one);
    if (unit.oldest != nullptr) metrics_->Wait(*unit.oldest, since_, one);
  }
}

}  // namespace assent::coordinator
