#include "ctl/health/health_report.h"

#include <utility>

#include "base/health/assess.h"
#include "base/visible.h"
#include "ctl/output/table.h"

namespace assent::ctl {

Result<Survey> TakeSurvey(Connection& connection, std::chrono::milliseconds node_timeout) {
  auto first = connection.GetStatus();
  if (!first.ok()) return first.status();
  Survey survey{.endpoint = connection.answered_by(),
                .status = first->status,
                .by_leader = first->of_leader.has_value()};
  // The first release has no clock and no checks in its reply.
  const bool has_checks = survey.status.clock_ms() != 0;
  health::ClusterState cluster;
  if (!connection.has_chosen()) survey.groups = AskGroups(connection, survey.status.groups());
  for (const GroupLine& line : survey.groups) cluster.groups.push_back(line.state);
  if (survey.groups.empty()) {
    health::GroupState group{.group = survey.status.group(), .status = first->of_leader};
    if (!has_checks) {
      group.members.emplace();
    } else if (group.status) {
      if (auto members = connection.ListMembers(); members.ok())
        group.members = *std::move(members);
    }
    cluster.groups.push_back(std::move(group));
  }
  if (has_checks) {
    cluster.nodes = survey.nodes = CheckNodes(connection.AskEachNode(node_timeout));
  } else {
    cluster.nodes = {health::NodeStateOf(survey.status, survey.endpoint)};
  }
  health::SumGroups(cluster.groups, &survey.status);
  survey.report = health::Assess(cluster);
  return survey;
}

std::string FindingsText(const health::Report& report) {
  std::string text;
  for (const health::Finding& finding : report.findings) {
    text += health::StateName(finding.kind.state) + ": " + Visible(finding.message);
    if (finding.age_ms != 0) text += " (" + Duration(finding.age_ms) + ")";
    std::string groups;
    for (const uint32_t group : finding.groups)
      groups += (groups.empty() ? "" : ", ") + std::to_string(group);
    if (!groups.empty()) text += " (group " + groups + ")";
    text += "\n  -> " + Visible(finding.remedy) + "\n";
  }
  return text;
}

}  // namespace assent::ctl
