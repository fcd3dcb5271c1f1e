#include "coordinator/server/transactions/finishing_transactions.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/failpoint.h"
#include "base/log/log.h"
#include "coordinator/core/commit/commit_protocol.h"
#include "coordinator/core/scoped_key.h"
#include "coordinator/server/transactions/log_time.h"
#include "coordinator/server/transactions/transaction_views.h"

namespace assent::coordinator {
namespace {

// The agent that held the branch or reported its end; empty if unknown.
const std::string& HolderOf(const FinishingTransactions::Transaction& transaction,
                            const Bqual& bqual) {
  static const std::string kUnknown;
  const bool known = bqual.branch < transaction.holders.size();
  return known ? transaction.holders[bqual.branch].agent_id : kUnknown;
}

}  // namespace

void FinishingTransactions::Begin(const DecisionTable::Unfinished& entry,
                                  std::optional<Origin> origin) {
  const Gtrid gtrid = entry.decision.gtrid;
  if (all_.contains(gtrid)) return;
  const std::map<uint32_t, AppHeld> none;
  PhaseTwo core(entry.decision, origin ? origin->app_held : none);
  Start(all_.emplace(gtrid, Transaction{.core = std::move(core)}).first->second, entry.heuristics,
        std::move(origin));
}

void FinishingTransactions::BeginDecided(const Decision& voters, bool commit, bool on_record,
                                         std::optional<Origin> origin) {
  if (all_.contains(voters.gtrid)) return;
  Transaction& transaction =
      all_.emplace(voters.gtrid, Transaction{.core = PhaseTwo(voters, {}, commit)}).first->second;
  transaction.unrecorded = !on_record;
  if (!on_record) {
    // The next use of the idempotency key must come after this record in the log.
    ProposeOutcome(transaction, voters.client_key.empty());
    // If no other record follows, it is logged alone.
    RecordIn(voters.gtrid, node_.limits().end_delay);
  }
  Start(transaction, {}, std::move(origin));
}

std::optional<Gtrid> FinishingTransactions::UnloggedCommitWith(const std::string& client_key,
                                                               const std::string& service) const {
  if (client_key.empty()) return std::nullopt;
  const Gtrid* user = FindRepeated(node_.table().begun_keys(), client_key, service);
  const Transaction* decided = user == nullptr ? nullptr : Find(*user);
  if (decided == nullptr || !decided->core.commits()) return std::nullopt;
  return *user;
}

void FinishingTransactions::Start(Transaction& transaction, const std::vector<Heuristic>& known,
                                  std::optional<Origin> origin) {
  const Gtrid gtrid = transaction.core.decision().gtrid;
  transaction.told_since = transaction.times.decided = node_.now();
  if (!origin.has_value()) {
    // Records of older versions have no time, and the ticks give a lower bound.
    const Duration recorded = AgeOfLogTime(node_, transaction.core.decision().at_ms);
    const Duration ticked = node_.limits().tick * node_.table().TicksSince(gtrid).value_or(0);
    transaction.times.decided -= recorded > Duration::zero() ? recorded : ticked;
  }
  transaction.times.begun = transaction.times.decided;
  transaction.resend = node_.limits().resend;
  transaction.recovering = !origin.has_value();
  transaction.label = transaction.core.decision().label;
  if (origin.has_value()) {
    transaction.times = origin->times;
    transaction.label = std::move(origin->label);
    transaction.trace = origin->trace;
    transaction.readers = std::move(origin->readers);
    transaction.waiters = std::move(origin->waiters);
    transaction.holders = std::move(origin->holders);
  }
  for (const Heuristic& record : known) {
    Deliver(gtrid, HeuristicLogged{record.gid, record.end, record.detail});
  }
  Deliver(gtrid, StartPhaseTwo{});
  if (!transaction.waiters.empty()) {
    transaction.apply_timer = node_.timers().Add(node_.now() + node_.limits().apply_wait,
                                                 [this, gtrid] { ApplyWaited(gtrid); });
  }
  if (transaction.core.AwaitsAgents()) {
    transaction.resend_timer =
        node_.timers().Add(node_.now() + transaction.resend, [this, gtrid] { ResendDue(gtrid); });
  }
}

// Nothing waits for this record: it only saves a later leader from querying the voters.
void FinishingTransactions::ProposeOutcome(const Transaction& transaction, bool with_next) {
  Decision decision = transaction.core.decision();
  decision.at_ms = LogTimeNow(node_);
  const Record record =
      transaction.core.commits() ? Record(decision) : Record(AbortDecision{decision.gtrid});
  node_.Propose(
      record, [this, gtrid = decision.gtrid] { RecordIn(gtrid, kRefusedRetry); }, with_next);
}

void FinishingTransactions::Recorded(const Gtrid& gtrid) {
  Transaction* transaction = Mine(gtrid);
  if (transaction == nullptr || !std::exchange(transaction->unrecorded, false)) return;
  if (std::exchange(transaction->end_due, false)) ends_.Add(gtrid);
}

void FinishingTransactions::RecordIn(const Gtrid& gtrid, Duration delay) {
  if (Mine(gtrid) == nullptr) return;
  node_.timers().Add(node_.now() + delay, [this, gtrid] { RetryOutcome(gtrid); });
}

void FinishingTransactions::RetryOutcome(const Gtrid& gtrid) {
  const Transaction* transaction = Mine(gtrid);
  if (transaction != nullptr && transaction->unrecorded && node_.Ready()) {
    ProposeOutcome(*transaction, /*with_next=*/false);
  }
}

FinishingTransactions::Transaction* FinishingTransactions::Mine(const Gtrid& gtrid) {
  auto it = all_.find(gtrid);
  return it == all_.end() ? nullptr : &it->second;
}

const FinishingTransactions::Transaction* FinishingTransactions::Find(const Gtrid& gtrid) const {
  auto it = all_.find(gtrid);
  return it == all_.end() ? nullptr : &it->second;
}

void FinishingTransactions::Deliver(const Gtrid& gtrid, const PhaseTwoEvent& event) {
  Transaction* transaction = Mine(gtrid);
  if (transaction == nullptr) return;  // Ended: a late message.
  const std::vector<PhaseTwoAction> actions = transaction->core.Step(event);
  NoteEnds(*transaction);
  for (const PhaseTwoAction& action : actions) {
    std::visit([&](const auto& a) { Perform(*transaction, a); }, action);
  }
  transaction->share.Update(transaction->core, transaction->times.decided, node_.metrics());
}

void FinishingTransactions::NoteEnds(Transaction& transaction) {
  for (const PhaseTwo::Branch& branch : transaction.core.branches()) {
    const Bqual& bqual = branch.decided.bqual;
    if (branch.phase == PhaseTwo::BranchPhase::kPending) continue;
    if (bqual.branch >= transaction.holders.size()) continue;
    BranchTimeline& times = transaction.holders[bqual.branch].times;
    if (IsSet(times.ended)) continue;
    times.ended = node_.now();
    if (!transaction.core.commits()) continue;
    node_.metrics().phases.apply.Of(bqual.resource).Observe(times.ended - transaction.told_since);
  }
}

void FinishingTransactions::Perform(Transaction& transaction, const SendFinish& action) {
  AgentRegistry::Link* link = LinkFor(transaction, action.gid.bqual);
  // Without a link, the message is sent when the agent connects.
  if (link == nullptr) return;
  // Likewise when its server has been checked.
  const Bqual& bqual = action.gid.bqual;
  const auto unchecked = [&](const AgentRegistry::Link* one) {
    return one != nullptr && one->StandingOf(bqual.resource) == Standing::kUnchecked;
  };
  if (bqual.mode != Mode::kQuorum &&
      (unchecked(link) || unchecked(node_.agents().FindAgent(HolderOf(transaction, bqual))))) {
    return;
  }
  link->gathered.finishes.push_back({.gid = action.gid,
                                     .commit = action.commit,
                                     .evidence = action.evidence,
                                     .app_held = node_.NewsOf(action.app_held),
                                     .missing = action.missing});
}

// True if no agent has inspected the branch or been notified of it since.
bool FinishingTransactions::VotedItself(const Transaction& transaction, const Bqual& bqual) {
  return bqual.branch < transaction.holders.size() &&
         transaction.holders[bqual.branch].agent_id.empty();
}

// Prefer the agent that held the session: the branch may still be tied to it.
AgentRegistry::Link* FinishingTransactions::LinkFor(const Transaction& transaction,
                                                    const Bqual& bqual) {
  if (bqual.mode == Mode::kQuorum) {
    for (const DecidedBranch& branch : transaction.core.decision().branches) {
      if (branch.bqual == bqual) return node_.agents().FindAgent(branch.agent);
    }
  }
  return node_.agents().Serving(bqual.resource, HolderOf(transaction, bqual));
}

void FinishingTransactions::Perform(Transaction& transaction, const AwaitApplication&) {
  transaction.grace_timer =
      node_.timers().Add(node_.now() + node_.limits().finish_grace,
                         [this, gtrid = transaction.core.decision().gtrid] { EndGrace(gtrid); });
  if (transaction.core.AwaitsCaller()) AnswerWaiters(transaction);
}

void FinishingTransactions::Perform(Transaction& transaction, const ProposeHeuristic& action) {
  // Log the outcome first, or the heuristic record would count as a stray.
  if (transaction.unrecorded) ProposeOutcome(transaction, /*with_next=*/false);
  Heuristic record{.gid = action.gid, .end = action.end, .detail = action.detail};
  LogHeuristic(record);
}

void FinishingTransactions::Perform(Transaction& transaction, const ProposeEnd&) {
  if (transaction.unrecorded) {
    transaction.end_due = true;
  } else {
    ends_.Add(transaction.core.decision().gtrid);
  }
}

// Passes the complete transaction to the trace sink.
void FinishingTransactions::GiveTraced(Transaction& transaction) {
  TransactionView view = ViewOf(node_, *this, transaction);
  view.state = ViewState::kEnded;
  if (!transaction.core.commits()) view.abort = node_.aborts().Of(view.gtrid);
  std::move(transaction.readers.begin(), transaction.readers.end(),
            std::back_inserter(view.branches));
  transaction.readers.clear();
  node_.trace_sink()(std::move(view));
}

void FinishingTransactions::Perform(Transaction& transaction, const Applied& action) {
  transaction.times.ended = node_.now();
  if (transaction.trace && transaction.trace->recorded) GiveTraced(transaction);
  if (action.applied && transaction.core.commits()) {
    node_.metrics().apply_seconds.Observe(node_.now() - transaction.told_since);
    // If the transaction was recovered from the log, this node saw only its end.
    const bool whole = IsSet(transaction.times.commit_asked);
    if (whole && node_.past().IsSlow(PhasesOf(transaction.times, node_.now()), node_.now())) {
      TransactionView view = ViewOf(node_, *this, transaction);
      view.state = ViewState::kEnded;
      node_.past().AddSlow(std::move(view));
    }
  }
  if (transaction.recovering) {
    LogInfo("recovered", {{"gtrid", ToString(transaction.core.decision().gtrid)},
                          {"trace_id", TraceIdOf(transaction.trace)},
                          {"outcome", transaction.core.commits() ? "committed" : "aborted"},
                          {"heuristic", !action.applied}});
  }
  node_.timers().Cancel(std::exchange(transaction.grace_timer, std::nullopt));
  node_.timers().Cancel(std::exchange(transaction.resend_timer, std::nullopt));
  AnswerWaiters(transaction);
}

void FinishingTransactions::Perform(Transaction& transaction, const ForgetAtAgent& action) {
  // The holder's journal has the branch, even if the holder no longer serves the resource.
  const Bqual& bqual = action.gid.bqual;
  AgentRegistry::Link* link = bqual.mode == Mode::kQuorum
                                  ? nullptr
                                  : node_.agents().FindAgent(HolderOf(transaction, bqual));
  if (link == nullptr) link = LinkFor(transaction, bqual);
  if (link != nullptr) link->gathered.forget.push_back(action.gid);
}

// ---- Agent reports ------------------------------------------------------------------------------

void FinishingTransactions::Report(const std::string& agent_id, const FinishReported& report) {
  const Gid& gid = report.gid;
  const bool commit = Mine(gid.gtrid)->core.commits();
  BranchEnd end = BranchEnd::kHazard;
  switch (report.state) {
    case BranchState::kCommitting:
      Deliver(gid.gtrid, BranchWaits{gid, report.detail});
      return;
    case BranchState::kOpen:
    case BranchState::kPreparing:
    case BranchState::kPrepared:
    case BranchState::kReadOnly:
    case BranchState::kFailed:
      return;  // Irrelevant to phase two.
    // An outcome that contradicts the decision is always reported, however the agent labels it.
    case BranchState::kCommitted:
    case BranchState::kHeuristicCommit:
      end = commit ? BranchEnd::kCommitted : BranchEnd::kHeuristicCommit;
      break;
    case BranchState::kRolledBack:
    case BranchState::kHeuristicRollback:
      end = commit ? BranchEnd::kHeuristicRollback : BranchEnd::kRolledBack;
      break;
    case BranchState::kHazard:
      break;
  }
  ASSENT_FAILPOINT("coord.done.before");
  if (Transaction* transaction = Mine(gid.gtrid); gid.bqual.branch < kBranchesMax) {
    std::vector<BranchHolder>& holders = transaction->holders;
    if (holders.size() <= gid.bqual.branch) holders.resize(gid.bqual.branch + 1);
    holders[gid.bqual.branch].agent_id = agent_id;
  }
  Deliver(gid.gtrid, BranchEnded{gid, end, report.detail});
  ASSENT_FAILPOINT("coord.done.after");
}

void FinishingTransactions::ResumeWith(const AgentRegistry::Link& link) {
  std::vector<Gtrid> unfinished;
  for (const auto& [gtrid, transaction] : all_) {
    if (!transaction.core.Pending().empty()) unfinished.push_back(gtrid);
  }
  for (const Gtrid& gtrid : unfinished) {
    for (const ServedResource& served : link.hello.resources) {
      Deliver(gtrid, ResendDecision{served.name});
    }
  }
}

// ---- Client replies -----------------------------------------------------------------------------

CommitAnswer FinishingTransactions::AnswerOf(const Transaction& transaction) const {
  CommitAnswer answer{.outcome = Outcome::kCommitted,
                      .applied = transaction.core.AllDone(),
                      .heuristic = transaction.core.HasHeuristic()};
  if (!transaction.core.commits()) {
    answer.outcome = Outcome::kAborted;
    answer.applied = false;
    answer.abort = node_.aborts().Of(transaction.core.decision().gtrid);
    return answer;
  }
  for (const PhaseTwo::Branch& branch : transaction.core.branches()) {
    if (branch.phase != PhaseTwo::BranchPhase::kPending) continue;
    const Gid gid{transaction.core.decision().gtrid, branch.decided.bqual};
    answer.pending.push_back(
        {gid, WaitsFor(transaction, branch), branch.left_to_app && !branch.IsOfJoin()});
    answer.pending.back().held = branch.left_to_app && branch.IsOfJoin();
    if (branch.left_to_app && !VotedItself(transaction, gid.bqual)) {
      answer.pending.back().later_evidence =
          node_.LaterEvidenceOf(gid, branch.decided.evidence, branch.decided.stamp);
    }
  }
  return answer;
}

std::string FinishingTransactions::WaitsFor(const Transaction& transaction,
                                            const PhaseTwo::Branch& branch) const {
  if (branch.left_to_app) {
    const Duration left =
        transaction.grace_timer ? transaction.grace_timer->first - node_.now() : Duration{};
    const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(left).count();
    return std::string(branch.IsOfJoin() ? "left to a called service" : "left to the application") +
           ", which commits and reports it, for " + std::to_string(ms) + " ms more";
  }
  const std::string& resource = branch.decided.bqual.resource;
  if (node_.agents().AgentsOf(resource) == 0) {
    for (const auto& [id, link] : node_.agents().links()) {
      const auto trouble = link.troubles.find(resource);
      if (trouble != link.troubles.end())
        return "agent " + link.hello.agent_id + ": " + trouble->second;
    }
    return "no agent of resource " + resource + " is connected";
  }
  return branch.detail.empty() ? "commit sent, not acknowledged yet" : branch.detail;
}

void FinishingTransactions::Answer(CommitCall& call) {
  Transaction& transaction = *Mine(call.gtrid);
  if (!call.wait_for_applied || !transaction.core.commits() || transaction.core.Pending().empty() ||
      transaction.core.AwaitsCaller() || transaction.waiters.size() >= node_.limits().waiters_max) {
    call.reply(AnswerOf(transaction));
    return;
  }
  transaction.waiters.push_back({true, std::move(call.reply)});
  if (!transaction.apply_timer) {
    transaction.apply_timer =
        node_.timers().Add(node_.now() + node_.limits().apply_wait,
                           [this, gtrid = call.gtrid] { ApplyWaited(gtrid); });
  }
}

void FinishingTransactions::AnswerWaiters(Transaction& transaction) {
  node_.timers().Cancel(std::exchange(transaction.apply_timer, std::nullopt));
  if (transaction.waiters.empty()) return;
  const CommitAnswer answer = AnswerOf(transaction);
  for (const CommitWaiter& waiter : std::exchange(transaction.waiters, {})) waiter.Say(answer);
}

void FinishingTransactions::AnswerAllWaiters() {
  for (auto& [gtrid, transaction] : all_) AnswerWaiters(transaction);
}

// ---- Timers -------------------------------------------------------------------------------------

void FinishingTransactions::ApplyWaited(const Gtrid& gtrid) {
  if (Transaction* transaction = Mine(gtrid)) AnswerWaiters(*transaction);
}

void FinishingTransactions::EndGrace(const Gtrid& gtrid) {
  Transaction* transaction = Mine(gtrid);
  if (transaction == nullptr || !transaction->grace_timer) return;
  node_.timers().Cancel(std::exchange(transaction->grace_timer, std::nullopt));
  LogDebug("application_silent",
           {{"gtrid", ToString(gtrid)}, {"trace_id", TraceIdOf(transaction->trace)}});
  Deliver(gtrid, GracePassed{});
  // Restart the timer, so that the messages just sent are not resent immediately.
  node_.timers().Cancel(std::exchange(transaction->resend_timer, std::nullopt));
  if (!transaction->core.AwaitsAgents()) return;
  transaction->resend = node_.limits().resend;
  transaction->resend_timer =
      node_.timers().Add(node_.now() + transaction->resend, [this, gtrid] { ResendDue(gtrid); });
}

void FinishingTransactions::ResendDue(const Gtrid& gtrid) {
  Transaction* transaction = Mine(gtrid);
  if (transaction == nullptr) return;
  transaction->resend_timer.reset();
  // Branches still left to the application do not count as delayed.
  if (!transaction->core.AwaitsAgents()) return;
  if (!std::exchange(transaction->recovering, true) && transaction->core.commits()) {
    CommitAnswer waits = AnswerOf(*transaction);
    std::erase_if(waits.pending,
                  [](const PendingBranch& branch) { return branch.yours || branch.held; });
    LogWarning("commit_pending", {{"gtrid", ToString(gtrid)},
                                  {"trace_id", TraceIdOf(transaction->trace)},
                                  {"branches", waits.pending.size()},
                                  {"first", ToString(waits.pending.front().gid.bqual)},
                                  {"reason", waits.pending.front().reason}});
  }
  transaction->resend = std::min<Duration>(transaction->resend * 2, node_.limits().resend_max);
  transaction->resend_timer =
      node_.timers().Add(node_.now() + transaction->resend, [this, gtrid] { ResendDue(gtrid); });
  Deliver(gtrid, ResendDecision{});
}

void FinishingTransactions::LogHeuristic(const Heuristic& record) {
  unapplied_heuristics_.insert(record.gid);
  node_.Propose(record, [this, gtrid = record.gid.gtrid] {
    Transaction* transaction = node_.Ready() ? Mine(gtrid) : nullptr;
    if (transaction == nullptr || transaction->heuristic_timer) return;
    transaction->heuristic_timer =
        node_.timers().Add(node_.now() + kRefusedRetry, [this, gtrid] { RetryHeuristics(gtrid); });
  });
}

void FinishingTransactions::RetryHeuristics(const Gtrid& gtrid) {
  Transaction* transaction = Mine(gtrid);
  if (transaction == nullptr) return;
  transaction->heuristic_timer.reset();
  // The core itself proposes unlogged reports again.
  for (const PhaseTwo::Branch& branch : std::vector(transaction->core.branches())) {
    if (branch.phase != PhaseTwo::BranchPhase::kHeuristicUnlogged) continue;
    Deliver(gtrid, BranchEnded{{gtrid, branch.decided.bqual}, branch.end, branch.detail});
  }
}

// ---- Completion ---------------------------------------------------------------------------------

void FinishingTransactions::Drop(const Gtrid& gtrid) {
  auto it = all_.find(gtrid);
  if (it == all_.end()) return;
  Transaction& transaction = it->second;
  for (const PhaseTwo::Branch& branch : transaction.core.branches()) {
    // Its own session also finished it, so no agent knows the branch.
    if (VotedItself(transaction, branch.decided.bqual)) continue;
    Perform(transaction, ForgetAtAgent{{gtrid, branch.decided.bqual}});
  }
  AnswerWaiters(transaction);
  CancelTimers(transaction);
  all_.erase(it);
}

void FinishingTransactions::CancelTimers(const Transaction& transaction) {
  node_.timers().Cancel(transaction.grace_timer);
  node_.timers().Cancel(transaction.resend_timer);
  node_.timers().Cancel(transaction.heuristic_timer);
}

void FinishingTransactions::Destroy() {
  unapplied_heuristics_.clear();
  for (auto& [gtrid, transaction] : all_) {
    AnswerWaiters(transaction);
    CancelTimers(transaction);
  }
  all_.clear();
  ends_.Clear();
}

}  // namespace assent::coordinator
