// `assentctl doctor`: tests databases, agents and coordinators, and prints remedies.
#pragma once

#include <algorithm>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include "adapters/common/remedy.h"
#include "assent/v1/admin_service.pb.h"
#include "base/health/report.h"
#include "ctl/command.h"
#include "ctl/connection.h"
#include "ctl/health/node_checks.h"
#include "ctl/output/json_text.h"

namespace assent::ctl {

struct DoctorArguments {
  std::vector<std::string> resources;
};

void DescribeDoctor(OptionSet& program, DoctorArguments& arguments);
int RunDoctor(const DoctorArguments& arguments, Connection& connection, const Io& io);

// Returns the exit code.
int PrintExamination(const v1::ExamineReply& reply, const std::vector<NodeChecks>& nodes,
                     const Io& io, const std::optional<health::Report>& report = {});
std::string DoctorText(const v1::ExamineReply& reply, const std::vector<NodeChecks>& nodes,
                       const std::optional<health::Report>& report = {});
std::string DoctorJson(const v1::ExamineReply& reply, const std::vector<NodeChecks>& nodes,
                       const std::optional<health::Report>& report = {});

// Of a range of v1::Check.
template <typename Checks>
size_t CountProblems(const Checks& checks) {
  return static_cast<size_t>(std::count_if(checks.begin(), checks.end(), [](const v1::Check& one) {
    return one.level() == v1::Check::PROBLEM;
  }));
}
template <typename Checks>
Json ChecksObject(const Checks& checks) {
  Json all = Json::array();
  for (const v1::Check& check : checks) {
    all.push_back({{"level", v1::Check::Level_Name(check.level())},
                   {"name", check.name()},
                   {"found", check.found()},
                   {"remedy", adapters::SplitRemedy(check.remedy()).text}});
  }
  return all;
}

}  // namespace assent::ctl
