#include "participant-agent/server/driver/coordinators.h"

#include <algorithm>
#include <bitset>
#include <utility>

#include "base/check.h"
#include "base/config/options.h"
#include "participant-agent/server/state/refusals.h"

namespace assent::agent {
namespace {

constexpr uint32_t kGroupsMax = 64;

void ResetPeer(Peer& peer) {
  peer.accepted = false;
  peer.leader = false;
  peer.out = {};
}

}  // namespace

void Coordinators::DialWith(Dialler& dialler) {
  dialler_ = &dialler;
  for (const std::string& target : options_.coordinators) Dial(target);
}

void Coordinators::SendHello(std::vector<std::string> configured, std::vector<std::string> leaving,
                             std::vector<link::ServedResource> served, bool checks_history) {
  hello_due_.reset();
  hello_ = {.agent_id = options_.agent_id,
            .incarnation = journal_.agent_incarnation(),
            .resources = std::move(served),
            .version = std::string(Version()),
            .peer = {},
            .voter_address =
                options_.voter_address.empty() ? options_.voter_listen : options_.voter_address,
            .inspects = true,
            .configured = std::move(configured),
            .queries = true,
            .overrules = true,
            .makes_tables = true,
            .reports_journal = true,
            .enforces_policy = true,
            .reads_one_phase = true,
            .runs_batches = RunsBatches(options_),
            .recalls_votes = true,
            .isolates = true,
            .checks_history = checks_history,
            .client_address = options_.advertise,
            .manages_outboxes = true,
            .takes_partial_grants = true,
            .leaving = std::move(leaving)};
  if (bound()) {
    hello_.cluster_uuid = journal_.pin()->uuid;
    hello_.group_incarnation = journal_.pin()->group_incarnation;
  }
  for (Peer& peer : peers_) {
    ResetPeer(peer);
    SendHelloTo(peer);
  }
}

const Peer* Coordinators::Accept(const LinkWelcomed& event, bool serving) {
  Peer& peer = PeerOf(event.from);
  if (peer.left) return nullptr;
  peer.out = {};
  const bool meant = peer.group == 0 || event.welcome.group.group == peer.group;
  peer.accepted = meant && CheckPin(peer, event.welcome.group, serving);
  if (!peer.accepted) {
    peer.link->Refuse();
    return nullptr;
  }
  LogInfo("link_up", {{"coordinator", peer.link->target()},
                      {"term", event.welcome.leadership.term},
                      {"leader", event.welcome.leadership.leader}});
  peer.takes_lock_waits = event.welcome.takes_lock_waits;
  peer.withheld = event.welcome.withheld;
  peer.leader = false;  // Reports are repeated even to the same leader.
  return &peer;
}

void Coordinators::Discover(const Peer& peer, const AgentWelcome& welcome) {
  if (peer.group != 0) return;  // Only group 0 announces nodes and groups.
  DialGroups(peer.link->target(), welcome.groups);
  Redial(list_.Welcomed(peer.link->target(), welcome.node_id, welcome.members, clock_.Now()));
}

void Coordinators::SetMembers(const Peer& peer, const std::vector<link::GroupNode>& members) {
  if (peer.group == 0) Redial(list_.Told(peer.link->target(), members, clock_.Now()));
}

bool Coordinators::SetLeadership(const CoordinatorLink* from,
                                 const link::LeadershipNews& leadership) {
  Peer& peer = PeerOf(from);
  const bool came = leadership.leader && (!peer.leader || peer.term != leadership.term);
  peer.leader = leadership.leader;
  peer.term = leadership.term;
  if (peer.leader) {
    binding_.LeaderConnected(peer.term, peer.group);
    // An older leader reports neither its gtrids nor that applications finish branches.
    if (leadership.next_seq.has_value()) {
      journal_.LeaderSeen({.cluster = journal_.pin()->cluster,
                           .incarnation = journal_.pin()->group_incarnation,
                           .group = peer.group,
                           .epoch = peer.term,
                           .seq = *leadership.next_seq});
    }
  }
  return came && Leader(peer.group) == &peer;
}

void Coordinators::On(LinkDown& event) {
  Peer& peer = PeerOf(event.from);
  if (peer.left) return;
  if (peer.accepted) LogInfo("link_down", {{"coordinator", peer.link->target()}});
  ResetPeer(peer);
  if (peer.group == 0) Redial(list_.Down(peer.link->target(), clock_.Now()));
}

void Coordinators::Tick(MonotonicTime now) {
  Redial(list_.Tick(now));
  for (Peer& peer : peers_) peer.link->CheckSilence(now);
}

void Coordinators::PublishGauges() {
  std::bitset<kGroupsMax> led;
  for (const Peer& peer : peers_) {
    if (peer.accepted && peer.leader) led.set(peer.group);
    if (!peer.left && peer.group == 0) metrics_.SetLinkUp(peer.link->target(), peer.accepted);
  }
  metrics_.linked_to_leader.Set(led.count() == groups_ ? 1 : 0);
}

const Peer* Coordinators::Accepted(const CoordinatorLink* from) const {
  const auto peer = std::ranges::find(peers_, from, &Peer::link);
  return peer != peers_.end() && peer->accepted ? &*peer : nullptr;
}

const Peer* Coordinators::Leader(uint32_t group) const {
  const Peer* best = nullptr;
  for (const Peer& peer : peers_) {
    if (peer.group != group) continue;
    if (peer.accepted && peer.leader && (best == nullptr || peer.term > best->term)) best = &peer;
  }
  return best;
}

AgentInput* Coordinators::ToLeader(const Gtrid& gtrid) {
  const Peer* leader = LeaderOf(gtrid);
  return leader == nullptr ? nullptr : &To(*leader);
}

void Coordinators::Broadcast(const link::ResourceTrouble& problem) {
  for (Peer& peer : peers_) {
    if (peer.accepted) peer.out.troubles.push_back(problem);
  }
}

void Coordinators::Broadcast(const access::Report& report) {
  for (Peer& peer : peers_) {
    if (peer.accepted && peer.group == 0) peer.out.access = report;
  }
}

void Coordinators::Flush() {
  for (Peer& peer : peers_) {
    if (!peer.out.empty()) peer.link->Send(std::exchange(peer.out, {}));
  }
}

std::optional<CallError> Coordinators::WhyNotBegun(const Gtrid& gtrid) const {
  std::optional<uint64_t> group;
  if (journal_.pin().has_value()) group = journal_.pin()->group_incarnation;
  if (binding_.IsLed(gtrid, group)) return std::nullopt;
  return NotActive("the coordinator that began " + ToString(gtrid) +
                   " has restarted or lost leadership; start a new transaction");
}

std::optional<CallError> Coordinators::OpenOnce(const Gid& gid, uint64_t holder) {
  std::string why;
  switch (binding_.Open(gid, holder)) {
    case OpenedGids::Verdict::kFresh:
      return std::nullopt;
    case OpenedGids::Verdict::kRepeated:
      why = " was opened before and has ended";
      break;
    case OpenedGids::Verdict::kOtherHolder:
      why = " was issued for agent incarnation " + std::to_string(holder) +
            ", which may have opened it; the agent has been restarted since (now incarnation " +
            std::to_string(journal_.agent_incarnation()) + ")";
      break;
    case OpenedGids::Verdict::kTooOld:
      why = " is older than the last " + std::to_string(OpenedGids::kRemembered) +
            " branches that this agent opened, so it may be a duplicate";
      break;
  }
  return NotActive(ToString(gid) + why + "; roll back and start a new transaction");
}

Peer& Coordinators::PeerOf(const CoordinatorLink* from) {
  const auto peer = std::ranges::find(peers_, from, &Peer::link);
  ASSENT_CHECK(peer != peers_.end());
  return *peer;
}

void Coordinators::Dial(const std::string& target, uint32_t group) {
  peers_.push_back({.link = dialler_->Dial(target), .group = group});
  if (group == 0) metrics_.SetLinkUp(target, false);
}

void Coordinators::DialGroups(const std::string& target, uint32_t groups) {
  groups = std::min(groups, kGroupsMax);
  groups_ = std::max(groups_, groups);
  for (uint32_t group = 1; group < groups; ++group) {
    const bool dialled = std::any_of(peers_.begin(), peers_.end(), [&](const Peer& peer) {
      return !peer.left && peer.group == group && peer.link->target() == target;
    });
    if (dialled) continue;
    Dial(target, group);
    SendHelloTo(peers_.back());
  }
}

void Coordinators::SendHelloTo(const Peer& peer) {
  AgentHello hello = hello_;
  hello.group = peer.group;
  peer.link->SetHello(hello);
}

// An abandoned peer is kept, because events of its link may still arrive.
void Coordinators::Redial(const CoordinatorList::Change& change) {
  for (const std::string& target : change.leave) {
    for (Peer& peer : peers_) {
      if (peer.left || peer.link->target() != target) continue;
      LogInfo("coordinator_left", {{"coordinator", target}});
      peer.left = true;
      ResetPeer(peer);
      peer.link->Stop();
    }
    metrics_.DropLink(target);
  }
  for (const std::string& target : change.dial) {
    LogInfo("coordinator_learned", {{"coordinator", target}});
    Dial(target);
    SendHelloTo(peers_.back());
  }
}

bool Coordinators::CheckPin(const Peer& peer, const link::GroupIdentity& group, bool serving) {
  const ClusterPin offered{
      .cluster = group.cluster, .uuid = group.cluster_uuid, .group_incarnation = group.incarnation};
  if (!IsClusterName(offered.cluster) || offered.uuid.empty()) {
    log_.Write(LogLevel::kError, "link_refused", peer.link->target(),
               {{"coordinator", peer.link->target()},
                {"error", "the coordinator sent no valid cluster name or UUID"}});
    return false;
  }
  const std::optional<ClusterPin>& pin = journal_.pin();
  // A match does not use up --repin: a node of the previous group may answer first.
  if (pin == offered) return true;
  if (pin.has_value() && !binding_.MayLeave(pin->cluster, offered.cluster, serving)) {
    log_.Write(
        LogLevel::kError, "link_refused", peer.link->target(),
        {{"coordinator", peer.link->target()},
         {"error",
          "the coordinator belongs to another cluster, or its group was restored or recreated"},
         {"pinned_cluster", pin->cluster},
         {"pinned_uuid", pin->uuid},
         {"pinned_group_incarnation", pin->group_incarnation},
         {"cluster", offered.cluster},
         {"uuid", offered.uuid},
         {"group_incarnation", offered.group_incarnation},
         {"remedy", "if this is intended, start the agent once with --repin"}});
    return false;
  }
  if (Status status = journal_.Pin(offered); !status.ok()) {
    log_.Write(LogLevel::kError, "pin_failed", "pin", {{"error", status.message()}});
    return false;
  }
  LogInfo("pinned", {{"cluster", offered.cluster},
                     {"uuid", offered.uuid},
                     {"group_incarnation", offered.group_incarnation}});
  LeaveOthers(peer);
  return true;
}

// The pin has changed, so the other accepted peers and their terms belong to the previous group.
void Coordinators::LeaveOthers(const Peer& welcome) {
  binding_.Left();
  for (Peer& peer : peers_) {
    if (&peer == &welcome || !peer.accepted) continue;
    ResetPeer(peer);
    peer.link->Refuse();
  }
}

}  // namespace assent::agent
