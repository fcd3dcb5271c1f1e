#include "coordinator/core/commit/absence.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/types/branch_words.h"

namespace assent::coordinator {
namespace {

// Part of the stored format of HEUR records.
constexpr std::string_view kFoundBy = "; found by agent ";

}  // namespace

bool IsUnexplainedAbsence(link::BranchState state, std::string_view detail) {
  return state == link::BranchState::kHazard && detail.ends_with(branch::kUnexplainedAbsence) &&
         !MutantOn(Mutant::kAbsenceNotAsked);
}

std::string WithReporter(const std::string& detail, const std::string& agent) {
  return detail + std::string(kFoundBy) + agent;
}

std::string ReporterOf(BranchEnd end, std::string_view detail) {
  const size_t at = detail.rfind(kFoundBy);
  if (end != BranchEnd::kHazard || at == std::string_view::npos) return "";
  if (!detail.substr(0, at).ends_with(branch::kUnexplainedAbsence)) return "";
  return std::string(detail.substr(at + kFoundBy.size()));
}

void Absence::Claimed(const std::string& agent, link::BranchState state) {
  const bool first = answered_.insert(agent).second;
  if (state == link::BranchState::kHazard) return;
  if (commit_ && state == link::BranchState::kCommitting) {
    if (first && finisher_.empty() && !late_commit_agents_.contains(agent)) finisher_ = agent;
  } else if (state != decided()) {
    contradicted_ = true;
  } else if (first && !confirmed_) {
    confirmed_ = true;
    finisher_ = agent;
  }
}

Absence::Verdict Absence::Judge(const std::set<std::string>& awaited) const {
  if (contradicted_) return Verdict::kHazard;
  if (!finisher_.empty()) return Verdict::kFinished;
  if (!std::ranges::includes(answered_, awaited)) return Verdict::kWait;
  return MutantOn(Mutant::kAbsencePresumedDone) ? Verdict::kFinished : Verdict::kHazard;
}

bool Absence::IsRefuted(const std::set<std::string>& awaited) const {
  return confirmed_ && !contradicted_ && std::ranges::includes(answered_, awaited);
}

bool Absence::ShouldAsk(const std::string& agent) const {
  return !contradicted_ && !answered_.contains(agent);
}

}  // namespace assent::coordinator
