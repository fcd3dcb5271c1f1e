#include "coordinator/offline/report.h"

#include <iomanip>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string_view>
#include <vector>

#include "base/backup/backup_file.h"
#include "coordinator/core/recovery/restore.h"

namespace assent::coordinator {
namespace {

using Json = nlohmann::ordered_json;

struct OpenTransaction {
  std::string gtrid;
  std::string outcome;
  std::string detail;
  std::vector<std::string> resources;
};

std::vector<OpenTransaction> OpenTransactionsOf(const ProvenState& proven) {
  std::vector<OpenTransaction> all;
  const auto add = [&](const Gtrid& gtrid, const char* outcome, const char* detail,
                       const auto& branches) {
    all.push_back({ToString(gtrid), outcome, detail, {}});
    for (const auto& branch : branches) all.back().resources.push_back(branch.bqual.resource);
  };
  for (const auto& [gtrid, entry] : proven.state.unfinished) {
    add(gtrid, "COMMITTED", entry.heuristics.empty() ? "unfinished" : "heuristic",
        entry.decision.branches);
  }
  for (const Decision& decision : proven.unconfirmed) {
    add(decision.gtrid, "UNKNOWN", "commit proposed", decision.branches);
  }
  for (const auto& [gtrid, entry] : proven.state.begun) {
    add(gtrid, entry.aborted ? "ABORTED" : "UNKNOWN",
        entry.begin.IsStage() ? "parallel" : "three-phase", entry.begin.voters);
  }
  for (const auto& [gtrid, heuristics] : proven.state.strays) {
    if (proven.state.unfinished.contains(gtrid)) continue;
    std::vector<Gid> gids;
    for (const Heuristic& heuristic : heuristics) gids.push_back(heuristic.gid);
    add(gtrid, "UNKNOWN", "heuristic", gids);
  }
  return all;
}

template <typename Map>
std::vector<std::string> NamesIn(const Map& map) {
  std::vector<std::string> names;
  for (const auto& entry : map) names.push_back(entry.first);
  return names;
}

std::string CommaList(const std::vector<std::string>& names) {
  std::string text;
  for (const std::string& name : names) text += (text.empty() ? "" : ", ") + name;
  return text.empty() ? "none recorded" : text;
}

std::ostream& Field(std::ostream& out, std::string_view name) {
  return out << std::left << std::setw(13) << name;
}

void PrintGroup(const StoredGroup& group, std::ostream& out) {
  const DecisionTable::State& state = group.proven.state;
  Field(out, "group") << state.group->group << "\n";
  if (!group.damage.empty()) Field(out, "DAMAGE") << group.damage << "\n";
  if (group.last_index == 0) {
    Field(out, "log") << "no entries: every outcome of this group is unknown\n";
    return;
  }
  for (const txlog::Member& member : group.members) {
    Field(out, member.voter ? "voter" : "learner") << member.id << " " << member.address << "\n";
  }
  Field(out, "log") << "term " << group.last_term << ", index " << group.last_index
                    << (group.torn_tail ? "; an incomplete last write is ignored\n" : "\n");
  Field(out, "committed") << "up to index " << group.proven.committed << "\n";
  Field(out, "resources") << CommaList(NamesIn(state.catalog.resources)) << "\n";
  Field(out, "paused") << CommaList(NamesIn(state.acts.paused)) << "\n";
  Field(out, "decisions") << CountDecisions(state) << ", " << state.unfinished.size()
                          << " unfinished\n";
  for (const OpenTransaction& one : OpenTransactionsOf(group.proven)) {
    Field(out, "transaction") << one.gtrid << " " << one.outcome << " (" << one.detail << ") in "
                              << CommaList(one.resources) << "\n";
  }
}

Json GroupReport(const StoredGroup& group) {
  const DecisionTable::State& state = group.proven.state;
  Json report = {{"group", state.group->group},
                 {"damage", group.damage.empty() ? Json() : Json(group.damage)},
                 {"torn_tail", group.torn_tail},
                 {"members", Json::array()},
                 {"snapshot_index", group.snapshot_index},
                 {"last_term", group.last_term},
                 {"last_index", group.last_index},
                 {"committed_index", group.proven.committed},
                 {"resources", NamesIn(state.catalog.resources)},
                 {"paused", NamesIn(state.acts.paused)},
                 {"decisions", CountDecisions(state)},
                 {"unfinished", state.unfinished.size()},
                 {"transactions", Json::array()}};
  for (const txlog::Member& member : group.members) {
    report["members"].push_back({{"id", member.id},
                                 {"address", member.address},
                                 {"peer_address", member.peer_address},
                                 {"voter", member.voter}});
  }
  for (const OpenTransaction& one : OpenTransactionsOf(group.proven)) {
    report["transactions"].push_back({{"gtrid", one.gtrid},
                                      {"outcome", one.outcome},
                                      {"detail", one.detail},
                                      {"resources", one.resources}});
  }
  return report;
}

}  // namespace

std::string NodeReportText(const StoppedNode& node, const std::string& backup) {
  const GroupStart& start = *node.groups.front().proven.state.group;
  const uint64_t id = node.groups.front().node_id;
  std::ostringstream out;
  Field(out, "directory") << node.directory << "\n";
  Field(out, "cluster") << start.cluster << ", uuid " << start.cluster_uuid << ", incarnation "
                        << start.incarnation << "\n";
  Field(out, "node") << (id == 0 ? "unknown" : std::to_string(id)) << "\n";
  for (size_t group = 0; group < node.groups.size(); ++group) {
    PrintGroup(node.groups[group], out << "\n");
    if (!backup.empty()) Field(out, "backup") << BackupFileOf(backup, group) << "\n";
  }
  out << "\nThis directory may lack later entries. A transaction that it does not record may have "
         "committed.\n";
  return out.str();
}

std::string NodeReportJson(const StoppedNode& node, const std::string& backup) {
  const GroupStart& start = *node.groups.front().proven.state.group;
  Json report = {{"directory", node.directory},
                 {"cluster", start.cluster},
                 {"cluster_uuid", start.cluster_uuid},
                 {"group_incarnation", std::to_string(start.incarnation)},
                 {"node_id", node.groups.front().node_id}};
  for (size_t group = 0; group < node.groups.size(); ++group) {
    report["groups"].push_back(GroupReport(node.groups[group]));
    if (!backup.empty()) report["groups"].back()["file"] = BackupFileOf(backup, group);
  }
  return report.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace assent::coordinator
