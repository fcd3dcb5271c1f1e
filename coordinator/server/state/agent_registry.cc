#include "coordinator/server/state/agent_registry.h"

#include <algorithm>
#include <cctype>
#include <set>
#include <utility>

#include "base/failpoint.h"
#include "base/log/log.h"
#include "base/utf8_prefix.h"

namespace assent::coordinator {
namespace {

constexpr size_t kAgentIdBytesMax = 64;

bool IsAgentId(const std::string& text) {
  return !text.empty() && text.size() <= kAgentIdBytesMax &&
         std::all_of(text.begin(), text.end(), [](unsigned char c) {
           return std::isalnum(c) != 0 || c == '_' || c == '-' || c == '.';
         });
}

Refusal Refuse(Status status, uint32_t retry_delay_ms = 0, Reason reason = Reason::kNone) {
  return {std::move(status), reason, retry_delay_ms, {}};
}

bool HoldsCommit(const AgentOutput& out) {
  return std::any_of(out.finishes.begin(), out.finishes.end(),
                     [](const FinishOrder& order) { return order.commit; });
}

}  // namespace

bool AgentRegistry::Link::Serves(const std::string& resource) const {
  const auto server = servers.find(resource);
  return Announces(resource) && (server == servers.end() || !server->second.bypassed);
}

Standing AgentRegistry::Link::StandingOf(const std::string& resource) const {
  const auto server = servers.find(resource);
  return server == servers.end() ? Standing::kServing : server->second.standing;
}

std::string AgentRegistry::Link::WhyRefused(const std::string& resource) const {
  return "agent " + hello.agent_id + " of resource " + resource +
         " is refused: " + servers.at(resource).why;
}

bool AgentRegistry::Link::Announces(const std::string& resource) const {
  return std::any_of(hello.resources.begin(), hello.resources.end(),
                     [&](const ServedResource& served) { return served.name == resource; });
}

bool AgentRegistry::Link::Leaves(const std::string& resource) const {
  return std::ranges::count(hello.leaving, resource) > 0;
}

void AgentRegistry::Link::Hear(const link::ResourceTrouble& trouble) {
  if (trouble.problem.empty()) {
    troubles.erase(trouble.resource);
  } else if (std::ranges::count(hello.configured, trouble.resource) > 0) {
    troubles[trouble.resource] = trouble.problem;
  }
}

std::optional<Refusal> AgentRegistry::CheckHello(const AgentHello& hello,
                                                 const GroupStart& group) const {
  if (!IsAgentId(hello.agent_id)) {
    return Refuse(InvalidArgument("agent id '" + hello.agent_id +
                                  "': must be 1 to 64 letters, digits, '_', '-', '.'; fix agent_id "
                                  "in the agent's configuration"));
  }
  if (hello.incarnation == 0) {
    return Refuse(InvalidArgument("agent " + hello.agent_id + " sent agent_incarnation 0"));
  }
  if (hello.resources.size() > limits_.resources_per_agent_max) {
    return Refuse(ResourceExhausted("agent " + hello.agent_id + " serves " +
                                    std::to_string(hello.resources.size()) +
                                    " resources, more than the maximum (" +
                                    std::to_string(limits_.resources_per_agent_max) +
                                    "); use several agents"),
                  60'000, Reason::kLimit);
  }
  std::set<std::string> names;
  for (const ServedResource& served : hello.resources) {
    if (!IsResourceName(served.name)) {
      return Refuse(InvalidArgument("resource name '" + served.name + "' of agent " +
                                    hello.agent_id + ": must match [a-z][a-z0-9_]{0,31}"));
    }
    if (!names.insert(served.name).second) {
      return Refuse(InvalidArgument("agent " + hello.agent_id + " lists resource '" + served.name +
                                    "' twice"));
    }
  }
  if (!hello.cluster_uuid.empty() && hello.cluster_uuid != group.cluster_uuid) {
    return Refuse(FailedPrecondition(
        "agent " + hello.agent_id + " is pinned to cluster " + hello.cluster_uuid +
        ", this coordinator belongs to cluster " + group.cluster + " (" + group.cluster_uuid +
        "): point the agent at its own coordinators, or start it once with --repin"));
  }
  if (hello.group_incarnation != 0 && hello.group_incarnation != group.incarnation) {
    return Refuse(FailedPrecondition("agent " + hello.agent_id +
                                     " is pinned to group incarnation " +
                                     std::to_string(hello.group_incarnation) + ", this group has " +
                                     std::to_string(group.incarnation) +
                                     ": the group was recreated or restored; if that was intended, "
                                     "start the agent once with --repin"));
  }
  return std::nullopt;
}

std::optional<Refusal> AgentRegistry::CheckIdentities(const AgentHello& hello,
                                                      const GroupStart& group) const {
  // The history then shows which of the two is right.
  const bool checked =
      hello.checks_history && group.record_set >= MinimumRecordSet(LogFeature::kHistory);
  for (const ServedResource& served : hello.resources) {
    for (const auto& [id, link] : links_) {
      if (link.hello.agent_id == hello.agent_id || (checked && link.hello.checks_history)) continue;
      for (const ServedResource& other : link.hello.resources) {
        if (other.name != served.name || other.identity == served.identity) continue;
        return Refuse(FailedPrecondition(
            "resource " + served.name + ": agent " + hello.agent_id + " serves identity '" +
            served.identity + "', agent " + link.hello.agent_id + " serves identity '" +
            other.identity + "'; two databases can't share a name: rename one of them"));
      }
    }
  }
  return std::nullopt;
}

std::optional<Refusal> AgentRegistry::Open(const LinkOpened& opened, const GroupStart& group,
                                           MonotonicTime now) {
  const AgentHello& hello = opened.hello;
  // An agent that waits to be repinned may name a resource that the restored backup lacks.
  if (hello.cluster_uuid == group.cluster_uuid && hello.group_incarnation != group.incarnation &&
      IsAgentId(hello.agent_id))
    Sight(hello);
  if (auto refusal = CheckHello(hello, group)) return refusal;
  if (auto refusal = CheckIdentities(hello, group)) return refusal;
  Link* older = FindAgent(hello.agent_id);
  if (older != nullptr) {
    // The same process may reconnect at once. A different one must wait until the old link is
    // silent, which shows a restart rather than a second agent with the same configuration.
    if (older->hello.incarnation != hello.incarnation &&
        now - older->outbox->LastHeard() < limits_.link_takeover) {
      return Refuse(AlreadyExists("agent id " + hello.agent_id + " is in use by a live agent at " +
                                  older->hello.peer + ": give each agent a unique id"),
                    static_cast<uint32_t>(limits_.link_takeover.count()));
    }
    LogWarning("agent_link_replaced",
               {{"agent", hello.agent_id},
                {"old_peer", older->hello.peer},
                {"restarted", older->hello.incarnation != hello.incarnation}});
    LinkId id = older->id;
    older->outbox->Close(Unavailable("replaced by a newer link from this agent"));
    Close(id);
  } else if (links_.size() >= limits_.agents_max) {
    return Refuse(ResourceExhausted("agents_max (" + std::to_string(limits_.agents_max) +
                                    ") agents are connected"),
                  10'000, Reason::kLimit);
  }
  Sight(hello);
  Link link;
  link.id = opened.link;
  link.hello = hello;
  link.outbox = opened.outbox;
  link.since = now;
  by_agent_[hello.agent_id] = link.id;
  links_.emplace(link.id, std::move(link));
  for (const ServedResource& served : hello.resources) {
    known_[served.name] = served;
    served_by_[served.name] = hello.agent_id;
    std::set<std::string>& ever = ever_serving_[served.name];
    if (ever.size() < limits_.agents_max) ever.insert(hello.agent_id);
    announcing_[served.name].push_back(opened.link);
    Route(served.name);
  }
  return std::nullopt;
}

std::optional<AgentHello> AgentRegistry::Close(LinkId link) {
  auto it = links_.find(link);
  if (it == links_.end()) return std::nullopt;
  AgentHello hello = std::move(it->second.hello);
  by_agent_.erase(hello.agent_id);
  for (const ServedResource& served : hello.resources) {
    std::erase(announcing_[served.name], link);
    Route(served.name);
  }
  links_.erase(it);
  return hello;
}

void AgentRegistry::CloseAll(const Status& why) {
  for (auto& [id, link] : links_) link.outbox->Close(why);
  links_.clear();
  by_agent_.clear();
  by_resource_.clear();
  announcing_.clear();
}

bool AgentRegistry::SetStanding(Link& link, const std::string& resource, Server server) {
  Server& known = link.servers[resource];
  known.why = std::move(server.why);
  if (std::exchange(known.standing, server.standing) == server.standing) return false;
  Route(resource);
  return true;
}

bool AgentRegistry::IsServed(const std::string& resource) const {
  return std::ranges::any_of(AnnouncingLinks(resource), [&](LinkId id) {
    return links_.at(id).StandingOf(resource) == Standing::kServing;
  });
}

// If no agent is known to serve, the others get the work: they retry it, or report the error.
void AgentRegistry::Route(const std::string& resource) {
  const bool served = IsServed(resource);
  by_resource_.erase(resource);
  for (const LinkId id : AnnouncingLinks(resource)) {
    Server& server = links_.at(id).servers[resource];
    server.bypassed =
        served ? server.standing != Standing::kServing : server.standing == Standing::kRefused;
    if (server.bypassed) continue;
    // The agents that are removing the resource come last.
    std::vector<LinkId>& serving = by_resource_[resource];
    const auto leaves = [&](LinkId one) { return links_.at(one).Leaves(resource); };
    serving.insert(leaves(id) ? serving.end() : std::ranges::find_if(serving, leaves), id);
  }
  const auto is_leaving = [&](LinkId id) { return links_.at(id).Leaves(resource); };
  if (HasStayingAgent(resource)) {
    left_.erase(resource);
  } else if (std::ranges::any_of(AnnouncingLinks(resource), is_leaving)) {
    left_.insert(resource);
  }
  if (AnnouncingLinks(resource).empty()) announcing_.erase(resource);
}

bool AgentRegistry::HasStayingAgent(const std::string& resource) const {
  const std::vector<LinkId>& serving = ServingLinks(resource);
  return !serving.empty() && !links_.at(serving.front()).Leaves(resource);
}

const std::vector<LinkId>& AgentRegistry::AnnouncingLinks(const std::string& resource) const {
  static const std::vector<LinkId> kNone;
  const auto it = announcing_.find(resource);
  return it == announcing_.end() ? kNone : it->second;
}

AgentRegistry::Link* AgentRegistry::Find(LinkId link) {
  auto it = links_.find(link);
  return it == links_.end() ? nullptr : &it->second;
}

AgentRegistry::Link* AgentRegistry::FindAgent(const std::string& agent_id) {
  auto it = by_agent_.find(agent_id);
  return it == by_agent_.end() ? nullptr : Find(it->second);
}

AgentRegistry::Link* AgentRegistry::Serving(const std::string& resource,
                                            const std::string& preferred) {
  if (Link* link = FindAgent(preferred); link != nullptr && link->Serves(resource)) return link;
  const std::vector<LinkId>& serving = ServingLinks(resource);
  return serving.empty() ? nullptr : Find(serving.front());
}

AgentRegistry::Link* AgentRegistry::OnlyOneServing(const std::string& resource) {
  const std::vector<LinkId>& serving = ServingLinks(resource);
  return serving.size() == 1 ? Find(serving.front()) : nullptr;
}

AgentRegistry::Link* AgentRegistry::FindIncarnation(const std::string& resource,
                                                    uint64_t incarnation) {
  for (LinkId id : ServingLinks(resource)) {
    Link* link = Find(id);
    if (link->hello.incarnation == incarnation) return link;
  }
  return nullptr;
}

void AgentRegistry::Drain(uint64_t incarnation, MonotonicTime until) {
  constexpr size_t kDrainedMax = 1'000;
  if (drained_.size() >= kDrainedMax) drained_.clear();  // Of agents that are long gone.
  drained_[incarnation] = until;
}

bool AgentRegistry::IsDrained(uint64_t incarnation, MonotonicTime now) const {
  auto it = drained_.find(incarnation);
  return it != drained_.end() && it->second > now;
}

const std::vector<LinkId>& AgentRegistry::ServingLinks(const std::string& resource) const {
  static const std::vector<LinkId> kNone;
  auto it = by_resource_.find(resource);
  return it == by_resource_.end() ? kNone : it->second;
}

bool AgentRegistry::Link::Seals(const std::string& resource) const {
  const auto served = std::ranges::find(hello.resources, resource, &ServedResource::name);
  return served != hello.resources.end() && served->outbox;
}

const ServedResource* AgentRegistry::Known(const std::string& resource) const {
  auto it = known_.find(resource);
  return it == known_.end() ? nullptr : &it->second;
}

const ServedResource* AgentRegistry::AsServed(const std::string& resource) const {
  const std::vector<LinkId>& serving = ServingLinks(resource);
  if (serving.empty()) return Known(resource);
  return &*std::ranges::find(links_.at(serving.front()).hello.resources, resource,
                             &ServedResource::name);
}

std::set<std::string> AgentRegistry::EverServing(const std::string& resource) const {
  auto it = ever_serving_.find(resource);
  return it == ever_serving_.end() ? std::set<std::string>() : it->second;
}

const std::string& AgentRegistry::LastAgentOf(const std::string& resource) const {
  static const std::string kNone;
  auto it = served_by_.find(resource);
  return it == served_by_.end() ? kNone : it->second;
}

void AgentRegistry::Sight(const AgentHello& hello) {
  constexpr size_t kDescriptionBytesMax = 1'000;
  for (const std::string& name : hello.configured) {
    if (IsResourceName(name)) unrecorded_.Add({.name = name, .agents = {hello.agent_id}});
  }
  for (const ServedResource& served : hello.resources) {
    if (!IsResourceName(served.name)) continue;
    unrecorded_.Add({.name = served.name,
                     .kind = Utf8Prefix(served.kind, kDescriptionBytesMax),
                     .identity = Utf8Prefix(served.identity, kDescriptionBytesMax),
                     .server = Utf8Prefix(served.server, kDescriptionBytesMax),
                     .agents = {hello.agent_id},
                     .outbox = served.outbox,
                     .service = served.service});
  }
}

void AgentRegistry::Removed(const CatalogChange& change) {
  unrecorded_.Apply(change);
  const std::string& name = change.resource.name;
  if (change.kind == CatalogChange::Kind::kRemove && AgentsOf(name) == 0) {
    known_.erase(name);
    served_by_.erase(name);
    ever_serving_.erase(name);
  }
  SightAll();
}

uint32_t AgentRegistry::AgentsOf(const std::string& resource) const {
  return static_cast<uint32_t>(ServingLinks(resource).size());
}

void AgentRegistry::NoteAppFinished(const std::string& resource) {
  for (const LinkId id : AnnouncingLinks(resource)) {
    Link& link = links_.at(id);
    if (link.hello.reports_journal && link.app_finished.insert(resource).second) {
      link.gathered.app_finished.push_back(resource);
    }
  }
}

void AgentRegistry::Flush() {
  for (auto& [id, link] : links_) {
    if (link.gathered.empty()) continue;
    const bool prepares = !link.gathered.prepares.empty();
    const bool asks_voters = !link.gathered.voter_asks.empty();
    const bool commits = HoldsCommit(link.gathered);
    if (prepares) ASSENT_FAILPOINT("coord.prepare.before_send");
    if (asks_voters) ASSENT_FAILPOINT("coord.accept.before_send");
    if (commits) ASSENT_FAILPOINT("coord.commit.before_send");
    link.outbox->Send(std::exchange(link.gathered, {}));
    if (prepares) ASSENT_FAILPOINT("coord.prepare.after_send");
    if (asks_voters) ASSENT_FAILPOINT("coord.accept.after_send");
    if (commits) ASSENT_FAILPOINT("coord.commit.after_send");
  }
}

}  // namespace assent::coordinator
