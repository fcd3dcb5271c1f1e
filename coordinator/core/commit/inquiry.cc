#include "coordinator/core/commit/inquiry.h"

#include "base/mutant.h"

namespace assent::coordinator {
namespace {

// How the gtrid relates to the group that receives the inquiry.
enum class Origin { kForeign, kOtherIncarnation, kOurs };

Origin OriginOf(const Gtrid& gtrid, const DecisionTable& table) {
  const auto& group = table.group();
  if (!group || gtrid.cluster != group->cluster || gtrid.group != group->group) {
    return Origin::kForeign;
  }
  return gtrid.incarnation == group->incarnation ? Origin::kOurs : Origin::kOtherIncarnation;
}

bool IsOfFurtherGroup(const Gtrid& gtrid, const DecisionTable& table) {
  return table.group() && gtrid.cluster == table.group()->cluster && gtrid.group < table.groups();
}

// Until its own term's entry is applied, this node may lack decisions of older terms; another node
// may already lead a later one.
bool CanAnswer(const NodeView& node) {
  return node.leader && (node.own_entry_applied || MutantOn(Mutant::kAnswersBeforeOwnEntry));
}

// The gtrid was issued by a later leader. This node is deposed, and does not know that leader's
// decisions.
bool IsOfLaterLeader(const Gtrid& gtrid, const NodeView& node) {
  return gtrid.epoch > node.term && !MutantOn(Mutant::kNewerEpochAnswered);
}

bool NotIssuedYet(const Gtrid& gtrid, const NodeView& node) {
  return gtrid.epoch == node.term && gtrid.seq >= node.next_seq;
}

// Model: AnswerClient in one_phase.pml.
ClientAnswer LearnedOutcome(Position position, const NodeView& node, const DecisionTable& table) {
  Outcome outcome = table.state().one_phase.Of(position);
  if (outcome == Outcome::kExpired) return ClientAnswer::kExpired;
  if (outcome == Outcome::kUnknown && node.unlogged != nullptr)
    outcome = node.unlogged->Of(position);
  if (outcome == Outcome::kCommitted) return ClientAnswer::kCommitted;
  return outcome == Outcome::kAborted || MutantOn(Mutant::kOnePhasePresumesAbort)
             ? ClientAnswer::kAborted
             : ClientAnswer::kUnknown;
}

}  // namespace

// Model: AnswerAgent, PresumeAbort.
AgentAnswer AnswerAgent(const Gid& gid, const NodeView& node, Live live,
                        const DecisionTable& table) {
  const Gtrid& gtrid = gid.gtrid;
  if (!CanAnswer(node)) return AgentAnswer::kRetry;
  switch (OriginOf(gtrid, table)) {
    case Origin::kForeign:
      // Another group of this cluster must answer. The agent asks it once its leader is known.
      return IsOfFurtherGroup(gtrid, table) ? AgentAnswer::kRetry : AgentAnswer::kForeign;
    case Origin::kOtherIncarnation:
      // A restored group knows only the decisions in its backup. Later decisions are unknown.
      if (table.ListsCommit(gid)) return AgentAnswer::kCommit;
      return MutantOn(Mutant::kOldIncarnationPresumed) ? AgentAnswer::kAbort : AgentAnswer::kHazard;
    case Origin::kOurs:
      break;
  }
  if (IsOfLaterLeader(gtrid, node)) return AgentAnswer::kRetry;
  switch (table.LoggedStateOf(gtrid)) {
    case DecisionTable::LoggedState::kForgotten:
      // Never ABORT: the transaction may have committed, and a restore of the database may have
      // left the branch prepared again.
      return MutantOn(Mutant::kForgottenIsAbort) ? AgentAnswer::kAbort : AgentAnswer::kHazard;
    case DecisionTable::LoggedState::kUnfinished:
    case DecisionTable::LoggedState::kEnded:
      if (!table.ListsCommit(gid)) return AgentAnswer::kAbort;
      return live == Live::kLeftToApp ? AgentAnswer::kLeftToApp : AgentAnswer::kCommit;
    case DecisionTable::LoggedState::kBegun:
      if (!MutantOn(Mutant::kQuorumPresumesAbort)) return AgentAnswer::kPending;
      break;
    case DecisionTable::LoggedState::kNoRecord:
      break;
  }
  switch (live) {
    case Live::kProposed:
      return MutantOn(Mutant::kAbortWhileProposing) ? AgentAnswer::kAbort : AgentAnswer::kPending;
    case Live::kActive:
      return MutantOn(Mutant::kInquiryAbortsLive) ? AgentAnswer::kAbort : AgentAnswer::kPending;
    case Live::kVoid:
      return AgentAnswer::kAbort;
    case Live::kLeftToApp:  // Impossible without a record.
    case Live::kNone:
      break;
  }
  if (NotIssuedYet(gtrid, node)) return AgentAnswer::kRetry;
  // A single-branch transaction may have committed in one phase without any record here.
  if (gid.bqual.mode == Mode::kSingle) return AgentAnswer::kHazard;
  return AgentAnswer::kAbort;  // Presumed abort.
}

// Model: AnswerClient.
ClientAnswer AnswerClient(const Gtrid& gtrid, const NodeView& node, Live live,
                          const DecisionTable& table) {
  if (!CanAnswer(node)) return ClientAnswer::kRetry;
  switch (OriginOf(gtrid, table)) {
    case Origin::kForeign:
      return ClientAnswer::kForeign;
    case Origin::kOtherIncarnation:
      return table.LoggedStateOf(gtrid) == DecisionTable::LoggedState::kForgotten
                 ? ClientAnswer::kUnknown
                 : ClientAnswer::kCommitted;
    case Origin::kOurs:
      break;
  }
  if (IsOfLaterLeader(gtrid, node)) return ClientAnswer::kRetry;
  switch (table.LoggedStateOf(gtrid)) {
    case DecisionTable::LoggedState::kForgotten:
      return MutantOn(Mutant::kForgottenIsAbort) ? ClientAnswer::kAborted : ClientAnswer::kExpired;
    case DecisionTable::LoggedState::kUnfinished:
    case DecisionTable::LoggedState::kEnded:
      return ClientAnswer::kCommitted;
    case DecisionTable::LoggedState::kBegun:
      if (!MutantOn(Mutant::kQuorumPresumesAbort)) return ClientAnswer::kPending;
      break;
    case DecisionTable::LoggedState::kNoRecord:
      break;
  }
  if (live == Live::kProposed && MutantOn(Mutant::kAbortWhileProposing)) {
    return ClientAnswer::kAborted;
  }
  if (live != Live::kNone) return ClientAnswer::kPending;
  if (NotIssuedYet(gtrid, node)) return ClientAnswer::kNeverIssued;
  if (table.IsOnePhase(gtrid)) return LearnedOutcome(PositionOf(gtrid), node, table);
  return ClientAnswer::kAborted;  // Presumed abort.
}

}  // namespace assent::coordinator
