#include "coordinator/server/status/group_status.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/net/address.h"

namespace assent::coordinator {
namespace {

void NoteUndecided(const LiveTransaction& live, MonotonicTime now,
                   std::map<std::string, ResourceStatusView>* resources) {
  for (const CommitProtocol::Branch& branch : live.core->branches()) {
    const Bqual& bqual = branch.gid.bqual;
    MonotonicTime since = live.times.begun;
    if (bqual.branch < live.holders.size() && IsSet(live.holders[bqual.branch].times.registered)) {
      since = live.holders[bqual.branch].times.registered;
    }
    Duration& oldest = (*resources)[bqual.resource].oldest_undecided;
    oldest = std::max(oldest, now - since);
  }
}

std::vector<AgentStatusView> AgentStatuses(const Node& node) {
  std::vector<AgentStatusView> agents;
  for (const auto& [id, link] : node.agents().links()) {
    AgentStatusView agent{.agent_id = link.hello.agent_id,
                          .peer = link.hello.peer,
                          .version = link.hello.version,
                          .connected = node.now() - link.since,
                          .drained = node.agents().IsDrained(link, node.now())};
    for (const ServedResource& served : link.hello.resources) {
      agent.resources.push_back(served.name);
    }
    agents.push_back(std::move(agent));
  }
  return agents;
}

void NoteHistory(const Node& node, const std::string& name, ResourceStatusView* resource) {
  if (const Loss* loss = node.table().state().histories.FindLoss(name)) {
    resource->loss = loss->cause;
    resource->loss_proven = loss->proven;
  }
  const ResourceHistory* history = node.table().state().histories.Find(name);
  if (history == nullptr) return;
  resource->generation = history->generation.number;
  if (history->HasLate()) resource->unchecked = "a branch of its previous server is being checked";
}

void NoteServers(const Node& node, const AgentRegistry::Link& link,
                 std::map<std::string, ResourceStatusView>* resources) {
  const std::string& agent = link.hello.agent_id;
  std::map<std::string, std::string> troubles = link.troubles;
  for (const std::string& name : link.hello.withheld) troubles[name] = link::WhyWithheld(name);
  for (const auto& [name, server] : link.servers) {
    ResourceStatusView& resource = (*resources)[name];
    if (server.standing == Standing::kRefused) {
      resource.refused.push_back({agent, server.why});
    } else if (!node.agents().IsServed(name) || server.standing == Standing::kUnchecked) {
      resource.unchecked = server.why.empty() ? "a check is in progress" : server.why;
    } else if (server.standing == Standing::kStandby) {
      resource.standby_agents.push_back(agent);
      troubles.erase(name);
    }
  }
  for (const auto& [name, problem] : troubles)
    (*resources)[name].troubles.push_back({agent, problem});
}

// Clients pass the address to gRPC, which would also accept a URI or a local socket.
bool IsTcpAddress(const std::string& address) {
  constexpr size_t kAddressBytesMax = 259;  // A DNS name and a port.
  const auto plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view(".-_:[]").find(c) != std::string_view::npos;
  };
  return address.size() <= kAddressBytesMax && std::ranges::all_of(address, plain) &&
         !address.starts_with(net::kUnixScheme) && !address.starts_with("unix-abstract:") &&
         net::CheckDialAddress("client_address", address).ok();
}

std::vector<std::string> AgentAddresses(const Node& node, const std::string& resource) {
  constexpr size_t kAddressesMax = 16;
  std::vector<std::string> addresses;
  for (const bool first : {true, false}) {
    for (const LinkId id : node.agents().AnnouncingLinks(resource)) {
      const AgentRegistry::Link& link = node.agents().links().at(id);
      const Standing standing = link.StandingOf(resource);
      const bool takes_branches =
          standing == Standing::kServing && node.agents().TakesBranches(link, resource, node.now());
      if (standing == Standing::kRefused || takes_branches != first) continue;
      const std::string& address = link.hello.client_address;
      if (addresses.size() < kAddressesMax && IsTcpAddress(address) &&
          std::ranges::count(addresses, address) == 0) {
        addresses.push_back(address);
      }
    }
  }
  return addresses;
}

std::vector<ResourceStatusView> ResourceStatuses(const Node& node,
                                                 const LiveTransactions& undecided,
                                                 const FinishingTransactions& decided) {
  std::map<std::string, ResourceStatusView> resources;
  for (const auto& [name, entry] : node.Resources()) {
    ResourceStatusView& resource = resources[name];
    resource.agents = node.agents().AgentsOf(name);
    resource.agent_addresses = AgentAddresses(node, name);
    resource.kind = entry.kind;
    resource.identity = entry.identity;
    resource.server = entry.server;
    NoteHistory(node, name, &resource);
    if (const auto cause = node.streaks().Failing(name, node.now())) {
      resource.failing = AbortCauseName(*cause);
    }
    for (const std::string& agent : entry.agents) {
      if (!node.agents().IsLinked(agent)) resource.absent_agents.push_back(agent);
    }
  }
  for (const auto& [id, link] : node.agents().links()) NoteServers(node, link, &resources);
  for (const auto& [name, act] : node.table().state().acts.paused) {
    resources[name].paused = act;
  }
  for (const auto& [gtrid, finishing] : decided.all()) {
    for (const PhaseTwo::Branch& branch : finishing.core.branches()) {
      if (branch.phase != PhaseTwo::BranchPhase::kPending) continue;
      ResourceStatusView& resource = resources[branch.decided.bqual.resource];
      ++resource.pending_branches;
      // An application reports its commit late. After finish_grace the branch passes to an agent.
      if (branch.left_to_app) continue;
      resource.oldest_pending =
          std::max(resource.oldest_pending, node.now() - finishing.times.decided);
    }
  }
  for (const auto& [gtrid, live] : undecided.all()) NoteUndecided(live, node.now(), &resources);
  std::vector<ResourceStatusView> views;
  views.reserve(resources.size());
  for (auto& [name, view] : resources) {
    view.name = name;
    views.push_back(std::move(view));
  }
  return views;
}

}  // namespace

StatusAnswer GroupStatus(const Node& node, const LiveTransactions& undecided,
                         const FinishingTransactions& decided, bool retired) {
  StatusAnswer answer{
      .term = node.term(),
      .leader = node.Ready(),
      .applied_index = node.applied_index(),
      .agents = AgentStatuses(node),
      .resources = ResourceStatuses(node, undecided, decided),
      .live = undecided.all().size(),
      .retired = retired,
      .groups = node.table().groups(),
      .catalog_incomplete = node.WhyCatalogIncomplete(),
      .catalog_awaits_upgrade = node.WhyCatalogIncomplete().ends_with(kCatalogNotStored),
      .last_backup_ms = node.table().state().maintenance.last_backup_ms,
      .redirected_calls = node.metrics().redirected_calls.value()};
  if (const std::optional<GroupStart>& group = node.table().group()) {
    answer.cluster = group->cluster;
    answer.cluster_uuid = group->cluster_uuid;
    answer.group = group->group;
    answer.incarnation = group->incarnation;
  }
  for (const auto& [gtrid, finishing] : decided.all()) {
    ++(finishing.core.HasHeuristic() ? answer.heuristic : answer.unfinished);
  }
  for (const auto& [gtrid, strays] : node.table().state().strays) {
    if (!decided.all().contains(gtrid)) ++answer.heuristic;
  }
  return answer;
}

}  // namespace assent::coordinator
