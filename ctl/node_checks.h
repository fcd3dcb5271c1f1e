// What coordinators find of their own machines, and how their clocks differ.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/health/cluster_state.h"
#include "ctl/connection.h"
#include "ctl/json_text.h"

namespace assent::ctl {

// A node that did not answer has one check, which says why.
using NodeChecks = health::NodeState;

// Of each node of the group; each may take `limit` to answer.
std::vector<NodeChecks> CheckNodes(Connection& connection, std::chrono::milliseconds limit);
// Pure.
std::vector<NodeChecks> CheckNodes(const std::vector<Nodes::Told>& told);

std::string HeadingOf(const NodeChecks& node);

Json NodesObject(const std::vector<NodeChecks>& nodes);

}  // namespace assent::ctl
