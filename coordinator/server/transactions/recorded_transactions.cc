#include "coordinator/server/transactions/recorded_transactions.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/log/log.h"
#include "base/mutant.h"

namespace assent::coordinator {
namespace {

constexpr uint32_t kHeuristicRetryMs = 1'000;
constexpr size_t kReportedCommitsMax = 100'000;

}  // namespace

// The leader's in-memory state, which supplements the log.
Live RecordedTransactions::LiveOf(const Gid& gid) const {
  if (auto it = live_.all().find(gid.gtrid); it != live_.all().end()) {
    const CommitProtocol& core = *it->second.core;
    if (core.IsVoid(gid) || core.granted() != nullptr) return Live::kVoid;
    return core.phase() == CommitProtocol::Phase::kProposed ? Live::kProposed : Live::kActive;
  }
  const FinishingTransactions::Transaction* finishing = finishing_.Find(gid.gtrid);
  const bool left = finishing != nullptr && finishing->core.IsLeftToApp(gid);
  return left ? Live::kLeftToApp : Live::kNone;
}

// Only its own agent may finish a three-phase branch, unless its evidence is logged, which lets any
// agent verify later that it was committed.
bool RecordedTransactions::MayCommit(const std::string& agent_id, const Gid& gid) const {
  const DecisionTable::Unfinished* entry = node_.table().Find(gid.gtrid);
  if (entry == nullptr || gid.bqual.mode != Mode::kQuorum) return true;
  return std::any_of(entry->decision.branches.begin(), entry->decision.branches.end(),
                     [&](const DecidedBranch& branch) {
                       return branch.bqual == gid.bqual &&
                              (branch.agent == agent_id || !branch.evidence.empty());
                     });
}

// ---- Clients and operators ----------------------------------------------------------------------

void RecordedTransactions::Commit(CommitCall& call) {
  if (finishing_.Find(call.gtrid) != nullptr) return finishing_.Answer(call);
  const ClientAnswer answer = node_.RecordedOutcome(call.gtrid);
  switch (answer) {
    case ClientAnswer::kCommitted:
      call.reply(CommitAnswer{.outcome = Outcome::kCommitted,
                              .applied = true,
                              .heuristic = node_.table().FindStrays(call.gtrid) != nullptr});
      return;
    case ClientAnswer::kAborted:
      call.reply(CommitAnswer{.outcome = Outcome::kAborted,
                              .abort = node_.aborts().Of(call.gtrid),
                              .heuristic = node_.table().FindStrays(call.gtrid) != nullptr});
      return;
    case ClientAnswer::kPending:
    case ClientAnswer::kUnknown:
      call.reply(CommitAnswer{.outcome = Outcome::kUnknown});
      return;
    case ClientAnswer::kExpired:
      call.reply(CommitAnswer{.outcome = Outcome::kExpired});
      return;
    case ClientAnswer::kRetry:
    case ClientAnswer::kForeign:
    case ClientAnswer::kNeverIssued:
      call.reply(node_.RefusalFor(answer, call.gtrid));
      return;
  }
}

Answer<RollbackAnswer> RecordedTransactions::OutcomeOf(const Gtrid& gtrid) {
  if (const FinishingTransactions::Transaction* finishing = finishing_.Find(gtrid)) {
    const CommitAnswer answer = finishing_.AnswerOf(*finishing);
    return RollbackAnswer{.outcome = answer.outcome, .abort = answer.abort};
  }
  const ClientAnswer answer = node_.RecordedOutcome(gtrid);
  switch (answer) {
    case ClientAnswer::kCommitted:
      return RollbackAnswer{.outcome = Outcome::kCommitted};
    case ClientAnswer::kAborted:
      return RollbackAnswer{.outcome = Outcome::kAborted, .abort = node_.aborts().Of(gtrid)};
    case ClientAnswer::kPending:
    case ClientAnswer::kUnknown:
      return RollbackAnswer{.outcome = Outcome::kUnknown};
    case ClientAnswer::kExpired:
      return RollbackAnswer{.outcome = Outcome::kExpired};
    case ClientAnswer::kRetry:
    case ClientAnswer::kForeign:
    case ClientAnswer::kNeverIssued:
      break;
  }
  return node_.RefusalFor(answer, gtrid);
}

void RecordedTransactions::Forget(ForgetCall& call) {
  if (!node_.Ready()) {
    call.reply(node_.NotLeading());
    return;
  }
  const DecisionTable::Unfinished* entry = node_.table().Find(call.gtrid);
  const FinishingTransactions::Transaction* finishing = finishing_.Find(call.gtrid);
  if (entry == nullptr || finishing == nullptr) {
    if (node_.table().FindStrays(call.gtrid) != nullptr) {
      ProposeForget(call);
      return;
    }
    call.reply(Refusal{NotFound("no unfinished transaction " + ToString(call.gtrid) +
                                " is in the log: nothing to forget")});
    return;
  }
  if (entry->heuristics.empty()) {
    call.reply(Refusal{FailedPrecondition(
        "transaction " + ToString(call.gtrid) +
        " has no heuristic outcome: it finishes automatically, nothing to forget")});
    return;
  }
  if (!finishing->core.Pending().empty()) {
    call.reply(Refusal{
        FailedPrecondition("transaction " + ToString(call.gtrid) + " still has " +
                           std::to_string(finishing->core.Pending().size()) +
                           " branches to commit: wait until they are done, then forget it")});
    return;
  }
  // An outcome must not be forgotten before it has been logged.
  const auto& branches = finishing->core.branches();
  if (std::any_of(branches.begin(), branches.end(), [](const PhaseTwo::Branch& branch) {
        return branch.phase == PhaseTwo::BranchPhase::kHeuristicUnlogged;
      })) {
    call.reply(Refusal{Unavailable("transaction " + ToString(call.gtrid) +
                                   " has a heuristic outcome that is not logged yet: retry"),
                       Reason::kNone, kHeuristicRetryMs});
    return;
  }
  ProposeForget(call);
}

void RecordedTransactions::ProposeForget(ForgetCall& call) {
  auto& replies = forgetters_[call.gtrid];
  replies.push_back(std::move(call.reply));
  if (replies.size() == 1) {
    LogForget(call.gtrid);
  }
}

void RecordedTransactions::Forgotten(const Gtrid& gtrid) {
  auto waiting = forgetters_.extract(gtrid);
  if (waiting.empty()) return;
  for (auto& reply : waiting.mapped()) reply(ForgetAnswer{});
}

void RecordedTransactions::LogForget(const Gtrid& gtrid) {
  node_.ProposeIn(node_.term(), ForgetHeuristic{gtrid}, [this, gtrid](txlog::ProposalResult fate) {
    if (fate != txlog::ProposalResult::kDurable) ForgetRefused(gtrid);
  });
}

void RecordedTransactions::ForgetRefused(const Gtrid& gtrid) {
  auto waiting = forgetters_.extract(gtrid);
  if (waiting.empty()) return;
  // As with membership changes, clients must not retry automatically.
  for (auto& reply : waiting.mapped()) {
    reply(Refusal{Unavailable("the log did not accept the record; check whether " +
                              ToString(gtrid) + " is still listed, and retry"),
                  Reason::kNone, kHeuristicRetryMs});
  }
}

void RecordedTransactions::AnswerForgetters(const Refusal& why) {
  for (auto& [gtrid, replies] : std::exchange(forgetters_, {})) {
    for (auto& reply : replies) reply(why);
  }
}

// ---- Agents -------------------------------------------------------------------------------------

Refusal RecordedTransactions::WhyNoWork(const Gtrid& gtrid) const {
  const ClientAnswer answer = node_.RecordedOutcome(gtrid);
  Refusal refusal;
  switch (answer) {
    case ClientAnswer::kRetry:
    case ClientAnswer::kForeign:
    case ClientAnswer::kNeverIssued:
      refusal = node_.RefusalFor(answer, gtrid);
      break;
    case ClientAnswer::kCommitted:
    case ClientAnswer::kAborted:
    case ClientAnswer::kPending:
    case ClientAnswer::kUnknown:
    case ClientAnswer::kExpired: {
      const AbortCause cause = node_.aborts().Of(gtrid).cause;
      std::string what = answer == ClientAnswer::kCommitted
                             ? "is committed"
                             : "has ended (" + std::string(AbortCauseName(cause)) + ")";
      refusal = {
          FailedPrecondition("transaction " + ToString(gtrid) + " " + what + ": begin a new one"),
          Reason::kNotActive, 0};
      break;
    }
  }
  return refusal;
}

void RecordedTransactions::Register(AgentRegistry::Link& link, const RegisterAsked& asked) {
  link.gathered.registered.push_back({.request = asked.request, .refusal = WhyNoWork(asked.gtrid)});
}

// Handles a vote that is late or from an older epoch. A vote never creates a transaction. A branch
// that voted yes holds locks, so it gets the logged outcome immediately.
void RecordedTransactions::Vote(AgentRegistry::Link& link, const VoteCast& vote) {
  if (vote.vote != coordinator::Vote::kYes) return;
  const AgentAnswer answer = AnswerAgent(vote.gid, node_.View(), LiveOf(vote.gid), node_.table());
  if (answer == AgentAnswer::kAbort) {
    link.gathered.finishes.push_back({.gid = vote.gid, .commit = false});
  } else if (answer == AgentAnswer::kCommit) {
    // END drops the logged evidence, and the agent may have forgotten the branch since it voted.
    // Without evidence it would find nothing and report a hazard.
    std::string evidence = node_.table().EvidenceOf(vote.gid);
    if (evidence.empty()) evidence = vote.evidence;
    link.gathered.finishes.push_back(
        {.gid = vote.gid, .commit = true, .evidence = std::move(evidence)});
  }
}

void RecordedTransactions::Finished(AgentRegistry::Link& link, const FinishReported& report) {
  const Gid& gid = report.gid;
  // The agent may repeat itself because the forget got lost.
  if (report.state == BranchState::kHeuristicCommit ||
      report.state == BranchState::kHeuristicRollback || report.state == BranchState::kHazard) {
    if (!RecordStray({gid, static_cast<BranchEnd>(report.state), report.detail})) {
      link.gathered.forget.push_back(gid);
    }
    return;
  }
  if (!node_.Ready()) return;
  const DecisionTable::LoggedState word = node_.table().LoggedStateOf(gid.gtrid);
  const bool committed = report.state == BranchState::kCommitted;
  if (word == DecisionTable::LoggedState::kForgotten && !MutantOn(Mutant::kRestoreForgetsCommits)) {
    if (committed && reported_commits_.size() < kReportedCommitsMax) {
      reported_commits_[gid.gtrid][gid] = link.hello.agent_id;
    }
    // The agent's record may be the only proof of the decision: see ReleaseEvidence.
    if (DecisionStatus(node_, gid.gtrid) == Evidence::Decision::kLost) return;
  }
  // An aborted three-phase commit leaves no record when it has ended.
  const bool aborted = (word == DecisionTable::LoggedState::kNoRecord ||
                        word == DecisionTable::LoggedState::kForgotten) &&
                       gid.bqual.mode == Mode::kQuorum &&
                       report.state == BranchState::kRolledBack && !live_.contains(gid.gtrid);
  if (word == DecisionTable::LoggedState::kEnded || aborted ||
      (word == DecisionTable::LoggedState::kForgotten &&
       (committed || report.state == BranchState::kCommitting))) {
    link.gathered.forget.push_back(gid);
  }
}

std::map<Gid, std::string> RecordedTransactions::ReportedCommits(const Gtrid& gtrid) const {
  const auto found = reported_commits_.find(gtrid);
  return found == reported_commits_.end() ? std::map<Gid, std::string>() : found->second;
}

bool RecordedTransactions::RecordStray(const Heuristic& record) {
  if (!node_.Ready()) return true;  // The agent repeats it after its next hello.
  const std::vector<Heuristic>* known = node_.table().FindStrays(record.gid.gtrid);
  if (known != nullptr && std::any_of(known->begin(), known->end(), [&](const Heuristic& one) {
        return one.gid == record.gid;
      })) {
    return false;
  }
  finishing_.LogHeuristic(record);
  return true;
}

void RecordedTransactions::Inquire(AgentRegistry::Link& link, const Inquiry& inquiry) {
  const Gid& gid = inquiry.gid;
  // A journal may hold an obsolete vote of a replaced attempt. In two-phase commit such inquiries
  // concern only database rows, and such a row shows a manual commit, which the agent detects when
  // it is told to roll back.
  const bool as_decided = gid.bqual.mode == Mode::kQuorum || node_.table().ListsCommit(gid);
  if (inquiry.voter && as_decided && node_.Ready() &&
      node_.table().LoggedStateOf(gid.gtrid) == DecisionTable::LoggedState::kEnded) {
    link.gathered.forget.push_back(gid);
    return;
  }
  AgentAnswer answer = AnswerAgent(gid, node_.View(), LiveOf(gid), node_.table());
  if (answer == AgentAnswer::kCommit && !MayCommit(link.hello.agent_id, gid)) {
    answer = AgentAnswer::kPending;
  }
  InquiryReply reply{.gid = gid, .answer = answer};
  if (answer == AgentAnswer::kCommit) {
    reply.evidence = node_.table().EvidenceOf(gid);
    const FinishingTransactions::Transaction* finishing = finishing_.Find(gid.gtrid);
    reply.missing = finishing != nullptr && finishing->core.IsMissing(gid);
  }
  // A vote in a journal holds no locks; the scan reports the branches that a database lists.
  if (answer == AgentAnswer::kHazard && !inquiry.voter) {
    LogWarning("hazard",
               {{"gtrid", ToString(gid.gtrid)},
                {"branch", ToString(gid.bqual)},
                {"agent", link.hello.agent_id},
                {"remedy", "its decision is unknown: see the advice of assentctl orphans"}});
    RecordStray({gid, BranchEnd::kHazard,
                 kListedAsPrepared + link.hello.agent_id + ", and its outcome is no longer known"});
  }
  link.gathered.answers.push_back(std::move(reply));
}

Evidence::Decision DecisionStatus(const Node& node, const Gtrid& gtrid) {
  const GroupStart& group = *node.table().group();
  if (gtrid.cluster != group.cluster || gtrid.group != group.group) {
    return node.IsOfFurtherGroup(gtrid) ? Evidence::Decision::kKnown : Evidence::Decision::kForeign;
  }
  if (node.table().LoggedStateOf(gtrid) != DecisionTable::LoggedState::kForgotten)
    return Evidence::Decision::kKnown;
  const auto& older = node.table().state().older;
  const auto ended = older.find(gtrid.incarnation);
  const bool expired = gtrid.incarnation == group.incarnation ||
                       (ended != older.end() && ended->second.IsForgotten(PositionOf(gtrid)));
  return expired ? Evidence::Decision::kExpired : Evidence::Decision::kLost;
}

}  // namespace assent::coordinator
