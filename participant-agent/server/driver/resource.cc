#include "participant-agent/server/driver/resource.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "participant-agent/server/state/refusals.h"

namespace assent::agent {
namespace {

constexpr size_t kActiveBranchesMax = 10'000;  // Agent-held and app-held together.
constexpr size_t kRolesMax = 1'000;

}  // namespace

bool Resource::Probed(ResourceProbed& event) {
  std::string refusal;
  problem_.clear();
  for (const adapters::Finding& finding : event.report.findings) {
    const std::string text = finding.name + " is " + finding.value + ": " + finding.remedy;
    log_.Write(finding.fatal ? LogLevel::kError : LogLevel::kWarning,
               finding.fatal ? "resource_refused" : "resource_finding", name() + "/" + finding.name,
               {{"resource", name()},
                {"setting", finding.name},
                {"value", finding.value},
                {"remedy", finding.remedy}});
    if (finding.fatal) refusal += (refusal.empty() ? "" : "; ") + text;
    if (finding.urgent) problem_ = finding.name + ": " + finding.value;
  }
  const bool moved = report_.has_value() && report_->identity != event.report.identity;
  if (moved && has_history_) {
    LogWarning("resource_taken_over",
               {{"resource", name()}, {"from", report_->identity}, {"by", event.report.identity}});
  } else if (moved) {
    // A fatal finding is more specific.
    if (refusal.empty()) {
      refusal = "its database was " + report_->identity + " and is now " + event.report.identity +
                ": point the resource at the original database, or restart the agent if the change "
                "is intended";
      log_.Write(LogLevel::kError, "resource_refused", name(),
                 {{"resource", name()}, {"error", refusal}});
    }
    event.report = *report_;
  }
  const bool changed =
      !report_.has_value() || refusal_ != refusal || report_->server != event.report.server ||
      report_->identity != event.report.identity || report_->has_outbox != event.report.has_outbox;
  report_ = std::move(event.report);
  refusal_ = std::move(refusal);
  unreachable_.clear();
  if (changed) {
    log_.Reset(name() + "/unreachable");
    LogReady();
  }
  return changed;
}

void Resource::Unreachable(const ResourceUnreachable& event) {
  log_.Write(event.refused ? LogLevel::kError : LogLevel::kWarning,
             event.refused ? "resource_refused" : "resource_unreachable", name() + "/unreachable",
             {{"resource", name()}, {"error", event.detail}});
  unreachable_ = event.detail.empty() ? "unknown" : event.detail;
  refuses_us_ = event.refused;
  standby_ = event.standby;
}

void Resource::Listed() {
  if (log_.Reset(name() + "/unreachable")) LogReady();
}

void Resource::SetWithheld(bool withheld) {
  if (std::exchange(withheld_, withheld) || !withheld) return;
  LogError("resource_refused", {{"resource", name()}, {"error", link::WhyWithheld(name())}});
}

std::string Resource::Outage() const {
  if (!refusal_.empty()) return "the resource is not served: " + refusal_;
  if (unreachable_.empty()) return "";
  return (refuses_us_ ? "the database refuses the agent: " : "the database can't be reached: ") +
         unreachable_;
}

std::optional<CallError> Resource::WhyNotServed(const std::string& agent_id) const {
  if (withheld_ || !refusal_.empty()) {
    return CallError{.code = Code::kFailedPrecondition,
                     .reason = Reason::kDatabase,
                     .message = "resource " + name() + " is not served: " +
                                (withheld_ ? link::WhyWithheld(name()) : refusal_)};
  }
  if (!unreachable_.empty() && refuses_us_) {
    return CallError{.code = Code::kFailedPrecondition,
                     .reason = Reason::kDatabase,
                     .message = "resource " + name() +
                                " is not served: its database refuses agent " + agent_id + ": " +
                                unreachable_};
  }
  if (!report_.has_value() || !unreachable_.empty()) {
    return CallError{.code = Code::kUnavailable,
                     .reason = Reason::kDatabase,
                     .message = "the database of resource " + name() + " can't be reached: " +
                                (unreachable_.empty() ? "not probed yet" : unreachable_),
                     .retry_delay_ms = unreachable_.empty() ? kRetrySoonMs : kRetryLaterMs};
  }
  return std::nullopt;
}

std::optional<history::Report> Resource::CheckHistory(CoordinatorLink* from,
                                                      const history::Query& query) {
  has_history_ = true;
  if (accepted() && unreachable_.empty()) {
    database_->CheckHistory(from, query);
    return std::nullopt;
  }
  const std::string outage = Outage();
  return history::Report{.request = query.request,
                         .resource = name(),
                         .problem = outage.empty() ? "the database is not probed yet" : outage,
                         .standby = standby_ && !unreachable_.empty()};
}

// The kind that the server reports overrides the configured one.
const adapters::Kind& Resource::kind() const {
  const adapters::Kind* kind =
      report_.has_value() ? adapters::KindOfServer(report_->server) : nullptr;
  if (kind == nullptr) kind = adapters::FindKind(options_.kind);
  ASSENT_CHECK(kind != nullptr);  // The options allow no other kind.
  return *kind;
}

void Resource::Enter(BranchPhase phase) {
  if (size_t* count = CounterOf(phase)) ++*count;
}

void Resource::Leave(BranchPhase phase) {
  if (size_t* count = CounterOf(phase)) --*count;
}

std::optional<CallError> Resource::WhyNoRoom() const {
  const size_t limit = PreparedLimit();
  if (open_ + std::max(prepared_, scan_.left_count()) >= limit) {
    return LimitReached("resource " + name() + " has " + std::to_string(limit) +
                            " branches open or prepared, which is the database's limit minus a "
                            "reserve; retry, or raise max_prepared_transactions",
                        kRetrySoonMs);
  }
  return WhyTooBusy();
}

std::optional<CallError> Resource::WhyTooBusy() const {
  if (open_ < kActiveBranchesMax) return std::nullopt;
  return LimitReached("resource " + name() + " has " + std::to_string(kActiveBranchesMax) +
                          " branches open, which is the limit; retry",
                      kRetrySoonMs);
}

void Resource::PublishGauges(ResourceMetrics& metrics) const {
  metrics.open.Set(static_cast<int64_t>(open_));
  metrics.prepared.Set(static_cast<int64_t>(prepared_));
  metrics.listed.Set(static_cast<int64_t>(scan_.listed_count()));
  metrics.prepared_max.Set(report_.has_value() ? report_->prepared_max : 0);
  metrics.sessions_in_use.Set(static_cast<int64_t>(database_->sessions_in_use()));
  metrics.finishes_waiting.Set(static_cast<int64_t>(database_->finishes_waiting()));
}

void Resource::AddRole(const std::string& role) {
  if (roles_.size() >= kRolesMax) roles_.clear();
  roles_.insert(role);
}

void Resource::FlushLookups() {
  if (!looks_.empty()) database_->LookUp(std::exchange(looks_, {}));
}

size_t Resource::PreparedLimit() const {
  const size_t most = report_.has_value() ? report_->prepared_max : 0;
  if (most == 0) return SIZE_MAX;  // None known.
  return most - std::min(most - 1, std::max<size_t>(1, most / 10));
}

size_t* Resource::CounterOf(BranchPhase phase) {
  switch (phase) {
    case Branch::Phase::kOpen:
    case Branch::Phase::kPreparing:
    case Branch::Phase::kRollingBack:
      return &open_;
    case Branch::Phase::kPrepared:
    case Branch::Phase::kFinishing:
      return &prepared_;
    case Branch::Phase::kFinished:
    case Branch::Phase::kGone:
      return nullptr;
  }
  return nullptr;
}

void Resource::LogReady() const {
  if (!refusal_.empty()) return;
  LogInfo("resource_ready", {{"resource", name()},
                             {"server", report_->server},
                             {"identity", report_->identity},
                             {"prepared_max", report_->prepared_max}});
}

}  // namespace assent::agent
