#include "coordinator/server/monitoring/health_metrics.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/health/assess.h"

#include "coordinator/server/cluster/calls.h"
#include "coordinator/server/status/calls.h"

namespace assent::coordinator {
namespace {

void ExposeFindings(const health::Report& report, metrics::Page& page) {
  const auto labels = [](const health::Kind& kind, const std::string& subject) {
    return metrics::Labels{{"code", std::string(kind.code)},
                           {"state", health::StateName(kind.state)},
                           {"subject", subject}};
  };
  // One series is always present, so that "no findings" differs from "not reported".
  std::map<metrics::Labels, double> counts;
  counts[labels(health::kStateUnknown, "")] = 0;
  for (const health::Finding& finding : report.findings)
    ++counts[labels(finding.kind, finding.subject)];
  auto family = page.Gauges("assent_health_findings",
                            "Health findings about this node and the groups that it leads.");
  for (const auto& [series, count] : counts) family.Series(series, count);
}

}  // namespace

void HealthMetrics::Sample(const Drivers& drivers, bool has_peers) {
  for (uint32_t group = 0; group < drivers.count(); ++group) {
    Driver* driver = drivers.Find(group);
    if (driver == nullptr) continue;
    driver->TryPost(StatusCall{[this, group, driver](const Answer<StatusAnswer>& answer) {
      const auto* status = std::get_if<StatusAnswer>(&answer);
      if (status != nullptr) TakeStatus(group, *status, driver->metrics().following.value() != 0);
    }});
    if (!has_peers) {
      TakeMembers(group, {});
      continue;
    }
    driver->TryPost(MembersCall{.reply = [this, group](const Answer<txlog::GroupProgress>& answer) {
      if (const auto* members = std::get_if<txlog::GroupProgress>(&answer))
        TakeMembers(group, *members);
    }});
  }
}

void HealthMetrics::TakeStatus(uint32_t group, const StatusAnswer& status, bool follows) {
  v1::GetStatusReply reply;
  Fill(status, &reply);
  MutexLock lock(mutex_);
  Group& sample = groups_[group];
  sample.status_at = clock_.Now();
  sample.status = std::move(reply);
  sample.follows = follows;
}

void HealthMetrics::TakeMembers(uint32_t group, const txlog::GroupProgress& members) {
  v1::ListMembersReply reply;
  Fill(members, &reply);
  MutexLock lock(mutex_);
  groups_[group].members_at = clock_.Now();
  groups_[group].members = std::move(reply);
}

bool HealthMetrics::IsFresh(std::optional<MonotonicTime> at) const {
  return at && clock_.Now() - *at <= kSampleAgeMax;
}

void HealthMetrics::Expose(const v1::GetStatusReply& own, metrics::Page& page) const {
  std::map<uint32_t, Group> samples;
  {
    MutexLock lock(mutex_);
    samples = groups_;
  }
  // A group that this node has failed to open has no sample, and so counts as unknown.
  for (uint32_t group = 1; group < samples[0].status.groups(); ++group) samples.try_emplace(group);
  health::ClusterState cluster{.groups = {}, .nodes = {health::NodeStateOf(own, "")}};
  uint64_t backup_ms = UINT64_MAX;
  for (auto& [group, sample] : samples) {
    backup_ms = std::min(backup_ms, sample.status.last_backup_ms());
    if (!IsFresh(sample.status_at)) {
      cluster.nodes.front().stalled = true;
    } else if (sample.status.leader()) {
      sample.status.MergeFrom(own);
      cluster.groups.push_back({.group = group, .status = std::move(sample.status)});
      if (std::to_string(sample.members.leader()) == own.node())
        sample.members.set_node(sample.members.leader());
      if (IsFresh(sample.members_at)) cluster.groups.back().members = std::move(sample.members);
    } else if (!sample.follows) {
      cluster.groups.push_back({.group = group});
    }
  }
  ExposeFindings(health::Assess(cluster), page);
  page.Gauges("assent_last_backup_timestamp_seconds",
              "Unix time of the last backup of all groups; 0 if none is recorded.")
      .Series({}, static_cast<double>(backup_ms) / 1000);
}

}  // namespace assent::coordinator
