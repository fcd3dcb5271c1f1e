// The links to the coordinators: membership, leadership, the cluster pin and outgoing messages.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "participant-agent/core/cluster_binding.h"
#include "participant-agent/core/coordinator_list.h"
#include "participant-agent/server/config/options.h"
#include "participant-agent/server/driver/dedup_log.h"
#include "participant-agent/server/state/agent_metrics.h"
#include "participant-agent/server/state/coordinator_link.h"
#include "participant-agent/server/state/events.h"

namespace assent::agent {

// How long a hello waits for probes, so that it usually lists every resource at once.
inline constexpr auto kProbeTimeout = std::chrono::seconds(2);

// One coordinator group at one node. Read-only outside Coordinators; never destroyed before it.
struct Peer {
  CoordinatorLink* link = nullptr;
  uint32_t group = 0;
  bool left = false;  // Abandoned permanently.
  bool accepted = false;
  bool leader = false;
  uint64_t term = 0;
  bool takes_lock_waits = false;
  std::vector<std::string> withheld;  // As in AgentWelcome.
  AgentInput out;
};

class Coordinators {
 public:
  Coordinators(const Options& options, Journal& journal, const Clock& clock, DedupLog& log,
               AgentMetrics& metrics)
      : options_(options),
        journal_(journal),
        clock_(clock),
        log_(log),
        metrics_(metrics),
        list_(options.coordinators, clock.Now()),
        binding_(journal.agent_incarnation(), options.repin) {}

  void DialWith(Dialler& dialler);
  // Restarts every link with a new hello.
  void SendHello(std::vector<std::string> configured, std::vector<std::string> leaving,
                 std::vector<link::ServedResource> served, bool checks_history);
  void DeferHello(MonotonicTime until) { hello_due_ = until; }
  std::optional<MonotonicTime> hello_due() const { return hello_due_; }

  // Null if the link is refused. `serving`: the resources have been started.
  const Peer* Accept(const LinkWelcomed& event, bool serving);
  // Dials the groups and nodes that `peer` announces.
  void Discover(const Peer& peer, const AgentWelcome& welcome);
  void SetMembers(const Peer& peer, const std::vector<link::GroupNode>& members);
  // Returns whether the peer has just become the leader of its group.
  bool SetLeadership(const CoordinatorLink* from, const link::LeadershipNews& leadership);
  void On(LinkDown& event);
  void Tick(MonotonicTime now);
  void PublishGauges();

  // These return null if there is no such peer with an accepted link.
  const Peer* Accepted(const CoordinatorLink* from) const;
  const Peer* Leader(uint32_t group = 0) const;
  const Peer* LeaderOf(const Gtrid& gtrid) const {
    return Leader(gtrid.group < groups_ ? gtrid.group : 0);
  }
  uint32_t groups() const { return groups_; }
  bool IsLatestLeader(const Peer& peer) const {
    return peer.leader && binding_.IsNewest(peer.term, peer.group);
  }

  // The message that the next Flush sends.
  AgentInput& To(const Peer& peer) { return PeerOf(peer.link).out; }
  // Null without a leader.
  AgentInput* ToLeader(const Gtrid& gtrid);
  void Broadcast(const link::ResourceTrouble& problem);
  void Broadcast(const access::Report& report);
  void Flush();

  // Whether the agent is pinned to a cluster that it may not leave.
  uint64_t incarnation() const { return journal_.agent_incarnation(); }
  bool bound() const { return journal_.pin().has_value() && !binding_.repin(); }
  // Refuses a transaction whose leader has lost leadership.
  std::optional<CallError> WhyNotBegun(const Gtrid& gtrid) const;
  // Records the gid as opened, or refuses it if it may have been opened before.
  std::optional<CallError> OpenOnce(const Gid& gid, uint64_t holder);

 private:
  Peer& PeerOf(const CoordinatorLink* from);
  void Dial(const std::string& target, uint32_t group = 0);
  void DialGroups(const std::string& target, uint32_t groups);
  void SendHelloTo(const Peer& peer);
  void Redial(const CoordinatorList::Change& change);
  bool CheckPin(const Peer& peer, const link::GroupIdentity& group, bool serving);
  void LeaveOthers(const Peer& welcome);

  const Options& options_;
  Journal& journal_;
  const Clock& clock_;
  DedupLog& log_;
  AgentMetrics& metrics_;
  Dialler* dialler_ = nullptr;
  CoordinatorList list_;
  ClusterBinding binding_;
  std::deque<Peer> peers_;
  uint32_t groups_ = 1;  // The largest count that a node has announced.
  AgentHello hello_;     // The last one sent.
  std::optional<MonotonicTime> hello_due_;
};

}  // namespace assent::agent
