#include "ctl/admin/groups.h"

#include "base/visible.h"
#include "ctl/output/table.h"

namespace assent::ctl {

std::vector<GroupLine> AskGroups(Connection& connection, uint32_t count) {
  std::vector<GroupLine> groups;
  if (count <= 1) return groups;
  for (uint32_t group = 0; group < count; ++group) {
    GroupLine line{.group = group, .state = {.group = group}};
    connection.Choose(group);
    if (auto members = connection.ListMembers(); members.ok()) {
      line.term = members->term();
      line.state.members = *members;
      for (const v1::Member& member : members->members()) {
        if (!member.leader()) continue;
        line.leader = member.id();
        line.address = member.address();
      }
    }
    const auto status = connection.GetStatus();
    if (!status.ok() || !status->of_leader) {
      line.leader = 0;
    } else {
      line.state.status = status->of_leader;
      line.live = status->status.live_transactions();
      line.unfinished = status->status.unfinished_transactions();
      line.retired = status->status.retired();
      line.heuristic = status->status.heuristic_transactions();
    }
    groups.push_back(std::move(line));
  }
  connection.Choose(std::nullopt);
  return groups;
}

std::string GroupsText(const std::vector<GroupLine>& groups) {
  if (groups.empty()) return "";
  std::vector<Cells> rows = {
      {"GROUP", "LEADER", "ADDRESS", "TERM", "LIVE", "UNFINISHED", "HEURISTIC", "STATE"}};
  for (const GroupLine& one : groups) {
    if (one.leader == 0) {
      rows.push_back({std::to_string(one.group), "none", "-", std::to_string(one.term), "?", "?",
                      "?", "unknown"});
      continue;
    }
    const char* retired = one.live + one.unfinished > 0 ? "draining" : "retired";
    rows.push_back({std::to_string(one.group), "node " + std::to_string(one.leader),
                    Visible(one.address), std::to_string(one.term), std::to_string(one.live),
                    std::to_string(one.unfinished), std::to_string(one.heuristic),
                    one.retired ? retired : "open"});
  }
  return "\n" + Table(rows);
}

void DescribeGroups(OptionSet& program, GroupsArguments& arguments) {
  OptionSet& groups = program.AddCommand("groups", "Add or retire coordinator groups online");
  groups.AddArgument("count", &arguments.count, "Number of active groups").Between(1, 64);
  AddReason(groups, &arguments.reason);
}

int RunGroups(const GroupsArguments& arguments, Connection& connection, const Io& io) {
  if (Status set = connection.SetGroups(arguments.count, arguments.reason); !set.ok()) {
    return io.Fail(set);
  }
  const std::string open =
      arguments.count == 1 ? "group 0" : "groups 0 to " + std::to_string(arguments.count - 1);
  return io.Done("transactions begin in " + open + ": assentctl status shows all groups");
}

}  // namespace assent::ctl
