// Tracks the agent of each branch of a live transaction, and routes the protocol's messages to it.
#pragma once

#include <string>
#include <vector>

#include "coordinator/server/transactions/live_transaction.h"
#include "coordinator/server/transactions/pending_aborts.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class BranchRouter {
 public:
  explicit BranchRouter(Node& node) : node_(node) {}

  // ---- Registration. `from` is the link to reply on. ----
  std::vector<BegunBranch> RegisterAtBegin(LiveTransaction& live, const BeginCall& call);
  void Acknowledge(LiveTransaction& live, const AcknowledgeRegistration& action, LinkId from);
  void Refuse(const LiveTransaction& live, const RefuseRegistration& action, LinkId from);
  void NotePreparingAgents(LiveTransaction& live, const std::vector<Ticket>& tickets);

  // ---- Requests ----
  void RequestVote(LiveTransaction& live, const CommitProtocol::Branch& branch);
  void Abort(const LiveTransaction& live, const SendAbort& action);
  void Ask(const LiveTransaction& live, const AskVoter& action);
  // The awaited branches whose vote no connected agent can supply.
  std::vector<Gid> Unreachable(const LiveTransaction& live);

  // ---- Agents that connect or disconnect ----
  void SendPendingAborts(AgentRegistry::Link& link) { pending_aborts_.SendTo(link, node_); }
  void DropPendingAborts() { pending_aborts_.Clear(); }
  // Repeats the vote requests to this agent, and appends the branches lost in its restart.
  void ResumeWith(const AgentRegistry::Link& link, LiveTransaction& live, std::vector<Gid>* lost);
  // Redirects the disconnected agent's vote requests for app-held branches.
  void AskOthers(const std::string& agent_id, LiveTransaction& live);

 private:
  AgentRegistry::Link* LinkOfHolder(const LiveTransaction& live, const Gid& gid);
  AgentRegistry::Link* LinkFor(const LiveTransaction& live, const CommitProtocol::Branch& branch);
  std::vector<quorum::VoterPlace> VotersOf(const LiveTransaction& live) const;

  Node& node_;
  PendingAborts pending_aborts_;
};

}  // namespace assent::coordinator
