// Collects the state of the cluster for `status` and `doctor`, and prints its findings.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/health/report.h"
#include "ctl/admin/groups.h"
#include "ctl/connection.h"
#include "ctl/health/node_checks.h"

namespace assent::ctl {

struct Survey {
  std::string endpoint;             // The node that answered first.
  v1::GetStatusReply status;        // That node's, with the totals that the leaders report.
  bool by_leader = false;           // The leader of that node's group has answered.
  std::vector<GroupLine> groups{};  // Empty unless several were asked.
  std::vector<NodeChecks> nodes{};
  health::Report report{};
};

// Each node may take `node_timeout` to report its own checks. Fails only if no node answers.
Result<Survey> TakeSurvey(Connection& connection, std::chrono::milliseconds node_timeout);

// Each finding with its remedy; empty without findings.
std::string FindingsText(const health::Report& report);

}  // namespace assent::ctl
