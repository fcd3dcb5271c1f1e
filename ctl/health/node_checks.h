// The coordinators' self-checks and clock skew.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/health/cluster_state.h"
#include "ctl/connection.h"
#include "ctl/output/json_text.h"

namespace assent::ctl {

// A node that did not answer has one check, which says why.
using NodeChecks = health::NodeState;

// Pure.
std::vector<NodeChecks> CheckNodes(const std::vector<Nodes::Told>& told);

std::string HeadingOf(const NodeChecks& node);

Json NodesObject(const std::vector<NodeChecks>& nodes);

}  // namespace assent::ctl
