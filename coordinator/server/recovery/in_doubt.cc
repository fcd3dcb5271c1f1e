#include "coordinator/server/recovery/in_doubt.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "coordinator/server/recovery/evidence.h"

namespace assent::coordinator {
namespace {

bool IsOn(const std::string& resource, const Bqual& bqual) {
  return resource.empty() || bqual.resource == resource;
}

// Whether a branch may hold locks or needs an operator.
bool HasOpen(const PhaseTwo& core, const std::string& resource) {
  return std::any_of(
      core.branches().begin(), core.branches().end(), [&](const PhaseTwo::Branch& branch) {
        return branch.phase != PhaseTwo::BranchPhase::kDone && IsOn(resource, branch.decided.bqual);
      });
}

bool MayBePrepared(BranchState state) {
  switch (state) {
    case BranchState::kPreparing:
    case BranchState::kPrepared:
    case BranchState::kCommitting:
    case BranchState::kHeuristicRollback:
    case BranchState::kHeuristicCommit:
    case BranchState::kHazard:
      return true;
    case BranchState::kOpen:
    case BranchState::kReadOnly:
    case BranchState::kFailed:
    case BranchState::kCommitted:
    case BranchState::kRolledBack:
      break;
  }
  return false;
}

// Copies the inspections of the branches of `answer` into it.
void TakeInspections(const Inspections::Findings& findings, InDoubtAnswer* answer) {
  for (InDoubtView& view : answer->transactions) {
    for (const BranchView& branch : view.transaction.branches) {
      const auto known = findings.of.find(branch.gid);
      if (known != findings.of.end()) view.inspections.push_back(known->second);
    }
  }
}

}  // namespace

std::optional<Duration> InDoubt::Decided(const Gtrid& gtrid) const {
  if (const auto* finishing = parts_.finishing.Find(gtrid))
    return node_.now() - finishing->times.decided;
  if (auto live = parts_.live.all().find(gtrid); live != parts_.live.all().end()) {
    return node_.now() - live->second.times.begun;
  }
  const std::optional<uint64_t> ticks = node_.table().TicksSince(gtrid);
  if (!ticks) return std::nullopt;
  return node_.limits().tick * *ticks;
}

std::vector<Gtrid> InDoubt::Find(const InDoubtCall& call, const Inspections::Findings& findings,
                                 bool* more) const {
  std::vector<const Gtrid*> found;
  auto add = [&](const Gtrid& gtrid, const std::string& label) {
    if (call.after && !(*call.after < gtrid)) return;
    if (!call.label.empty() && call.label != label) return;
    if (call.older_than > Duration::zero()) {
      // A transaction of an earlier incarnation may have no age, and counts as old.
      const std::optional<Duration> decided = Decided(gtrid);
      if (decided && *decided < call.older_than) return;
    }
    found.push_back(&gtrid);
  };
  for (const auto& [gtrid, finishing] : parts_.finishing.all()) {
    if (HasOpen(finishing.core, call.resource)) add(gtrid, finishing.label);
  }
  for (const auto& [gtrid, strays] : node_.table().state().strays) {
    const bool wanted = std::any_of(strays.begin(), strays.end(), [&](const Heuristic& stray) {
      return IsOn(call.resource, stray.gid.bqual);
    });
    if (wanted && parts_.finishing.Find(gtrid) == nullptr) add(gtrid, "");
  }
  // Three-phase and parallel commits whose voters may have decided, and do not answer.
  for (const auto& [gtrid, live] : parts_.live.all()) {
    if (node_.table().FindBegun(gtrid) == nullptr) continue;
    const auto& branches = live.core->branches();
    if (std::any_of(branches.begin(), branches.end(), [&](const CommitProtocol::Branch& branch) {
          return IsOn(call.resource, branch.gid.bqual);
        })) {
      add(gtrid, live.label);
    }
  }
  // The log has no record of these: only their databases know that they are still prepared.
  std::set<Gtrid> unlogged;
  for (const auto& [gtrid, one] : findings.listed) {
    const AgentAnswer answer = parts_.recorded.AnswerFor(one.gid);
    // A transaction that ended while its database was being listed is not in doubt.
    const bool relisted = one.prepared_for > node_.limits().inspection_timeout &&
                          node_.table().LoggedStateOf(gtrid) == DecisionTable::LoggedState::kEnded;
    if (answer != AgentAnswer::kAbort && answer != AgentAnswer::kHazard && !relisted) continue;
    if (!IsOn(call.resource, one.gid.bqual) || (call.after && !(*call.after < gtrid))) continue;
    if (one.prepared_for && *one.prepared_for < call.older_than) continue;
    const TransactionView* past = node_.past().Find(gtrid);
    if (call.label.empty() || (past != nullptr && past->label == call.label))
      unlogged.insert(gtrid);
  }
  for (const Gtrid* gtrid : found) unlogged.erase(*gtrid);
  for (const Gtrid& gtrid : unlogged) found.push_back(&gtrid);
  const size_t count = std::min<size_t>(found.size(), call.limit);
  std::partial_sort(found.begin(), found.begin() + static_cast<ptrdiff_t>(count), found.end(),
                    [](const Gtrid* a, const Gtrid* b) { return *a < *b; });
  *more = count < found.size();
  std::vector<Gtrid> page;
  for (size_t i = 0; i < count; ++i) page.push_back(*found[i]);
  return page;
}

std::optional<InDoubtView> InDoubt::ViewOf(const Gtrid& gtrid,
                                           std::optional<Refusal>* refusal) const {
  std::optional<InDoubtView> view;
  GetCall get{.gtrid = gtrid, .reply = [&](Answer<TransactionView> answer) {
                if (auto* why = std::get_if<Refusal>(&answer)) {
                  *refusal = std::move(*why);
                } else {
                  view = InDoubtView{.transaction = std::get<TransactionView>(std::move(answer))};
                }
              }};
  parts_.views.Show(get);  // Answers at once.
  if (view && (view->transaction.outcome == Outcome::kCommitted ||
               parts_.finishing.Find(gtrid) != nullptr)) {
    view->decided = Decided(gtrid).value_or(Duration::zero());
  }
  return view;
}

void InDoubt::Show(InDoubtCall& call) {
  if (!node_.Ready()) {
    call.reply(node_.NotLeading());
    return;
  }
  if (!call.gtrid && !call.resource.empty() && !node_.HasResource(call.resource)) {
    return call.reply(node_.UnknownResource(call.resource));
  }
  // The leader knows every branch of a transaction that it is working on.
  const bool tracked = call.gtrid && (parts_.live.contains(*call.gtrid) ||
                                      parts_.finishing.Find(*call.gtrid) != nullptr);
  if (!call.inspect || tracked) return Respond(call, {});
  bool more = false;
  std::vector<link::InspectedBranch> questions;
  for (const Gtrid& gtrid : call.gtrid ? std::vector{*call.gtrid} : Find(call, {}, &more)) {
    std::optional<Refusal> refusal;
    const std::optional<InDoubtView> view = ViewOf(gtrid, &refusal);
    if (!view) return call.reply(*std::move(refusal));
    for (const BranchView& branch : view->transaction.branches) {
      if (MayBePrepared(branch.state)) questions.push_back({branch.gid, branch.evidence});
    }
  }
  parts_.inspections.AskAll(questions, [this, call = std::make_shared<InDoubtCall>(std::move(
                                                  call))](const Inspections::Findings& findings) {
    if (!node_.Ready()) return call->reply(node_.NotLeading());
    Respond(*call, findings);
  });
}

void InDoubt::AddFindings(const Inspections::Findings& findings, InDoubtView* view) const {
  const Evidence evidence = CollectEvidence({node_, parts_.finishing, parts_.recorded},
                                            view->transaction.gtrid, findings);
  view->advice = Advise(evidence);
  const bool unknown = evidence.decision != Evidence::Decision::kKnown;
  std::vector<BranchView>& branches = view->transaction.branches;
  for (const KnownBranch& known : evidence.branches) {
    if (!unknown && known.replaced) {
      view->advice.kind = Advice::Kind::kCommit;
      view->advice.reason =
          "the log has this decision, and agents carry it out; only a replaced attempt needs "
          "assentctl orphans --rollback GID";
      view->advice.replaced.push_back(known.gid);
    }
    auto shown = std::ranges::find(branches, known.gid, &BranchView::gid);
    const bool untracked =
        known.Prepared() && (shown == branches.end() ||
                             (!MayBePrepared(shown->state) && known.answer == AgentAnswer::kAbort));
    if (!untracked && !(unknown && known.Committed())) continue;
    if (shown == branches.end()) {
      shown = branches.insert(shown,
                              {.gid = known.gid, .kind = node_.KindOf(known.gid.bqual.resource)});
    }
    shown->state = known.Prepared() ? BranchState::kPrepared : BranchState::kCommitted;
    shown->detail.clear();
  }
  for (BranchView& branch : branches) {
    if (std::string error = RollbackError(branch.gid, findings); !error.empty()) {
      branch.detail = std::move(error);
    }
  }
}

void InDoubt::Respond(InDoubtCall& call, const Inspections::Findings& findings) {
  auto answer = std::make_shared<InDoubtAnswer>();
  std::vector<link::InspectedBranch> questions;
  std::set<std::string> concerned = {call.resource};
  for (const Gtrid& gtrid :
       call.gtrid ? std::vector{*call.gtrid} : Find(call, findings, &answer->more)) {
    std::optional<Refusal> refusal;
    std::optional<InDoubtView> view = ViewOf(gtrid, &refusal);
    if (!view) return call.reply(*std::move(refusal));
    if (call.inspect) AddFindings(findings, &*view);
    for (const BranchView& branch : view->transaction.branches) {
      if (!MayBePrepared(branch.state)) continue;
      concerned.insert(branch.gid.bqual.resource);
      if (!findings.of.contains(branch.gid) && findings.Answered(branch.gid.bqual.resource)) {
        questions.push_back({branch.gid, branch.evidence});
      }
    }
    answer->transactions.push_back(*std::move(view));
  }
  TakeInspections(findings, answer.get());
  for (const UnaskedResource& one : findings.unasked) {
    if (call.resource.empty() || concerned.contains(one.resource)) answer->unasked.push_back(one);
  }
  if (!call.inspect || questions.empty()) return call.reply(std::move(*answer));
  parts_.inspections.Ask(questions, [answer, reply = std::move(call.reply)](
                                        const Inspections::Findings& details) {
    TakeInspections(details, answer.get());
    answer->unasked.insert(answer->unasked.end(), details.unasked.begin(), details.unasked.end());
    reply(std::move(*answer));
  });
}

// ---- Orphans ------------------------------------------------------------------------------------

std::optional<std::string> InDoubt::WhyOrphan(const Gid& gid,
                                              const Inspections::Findings& findings) const {
  const std::string& resource = gid.bqual.resource;
  const bool served = node_.agents().AgentsOf(resource) > 0;
  switch (parts_.recorded.AnswerFor(gid)) {
    case AgentAnswer::kForeign:
      return "of group " + std::to_string(gid.gtrid.group) +
             ", which this coordinator cannot query: an orphan only if that group is permanently "
             "gone";
    case AgentAnswer::kHazard:
      if (gid.gtrid.incarnation != node_.table().group()->incarnation) {
        return "begun before this group was restored or recreated, and not in the log";
      }
      return "its decision has expired from the log";
    case AgentAnswer::kAbort:
      if (const std::string error = RollbackError(gid, findings); !error.empty()) {
        return "aborted, and " + error;
      }
      if (served) break;
      return "aborted, and no agent of resource " + resource + " is connected to roll it back";
    case AgentAnswer::kCommit:  // Unfinished, and listed as such.
    case AgentAnswer::kPending:
    case AgentAnswer::kLeftToApp:
    case AgentAnswer::kRetry:
      break;
  }
  return std::nullopt;
}

void InDoubt::Show(OrphansCall& call) {
  if (!node_.Ready()) {
    call.reply(node_.NotLeading());
    return;
  }
  // Agents report on transactions of this incarnation only if they are named.
  std::vector<link::InspectedBranch> expired;
  for (const auto& [gtrid, strays] : node_.table().state().strays) {
    if (DecisionStatus(node_, gtrid) != Evidence::Decision::kExpired) continue;
    for (const Heuristic& stray : strays) expired.push_back({stray.gid});
  }
  parts_.inspections.AskAll(
      expired, [this, reply = std::move(call.reply)](const Inspections::Findings& findings) {
        if (!node_.Ready()) return reply(node_.NotLeading());
        ReleaseEvidence(node_, findings);
        reply(OrphansOf(findings));
      });
}

OrphansAnswer InDoubt::OrphansOf(const Inspections::Findings& findings) const {
  std::map<Gid, Orphan> orphans;
  for (const auto& [gtrid, one] : findings.listed) {
    std::optional<std::string> why = WhyOrphan(one.gid, findings);
    if (!why) continue;
    auto [it, added] = orphans.try_emplace(one.gid);
    // Prefer the report from the resource's own agent.
    if (!added && one.resource != one.gid.bqual.resource) continue;
    it->second = {.gid = one.gid,
                  .listed_by = one.resource,
                  .kind = node_.KindOf(one.resource),
                  .prepared_for = one.prepared_for,
                  .reason = *std::move(why)};
  }
  OrphansAnswer answer{.unasked = findings.unasked};
  for (auto& [gid, orphan] : orphans) {
    orphan.advice =
        Advise(CollectEvidence({node_, parts_.finishing, parts_.recorded}, gid.gtrid, findings));
    if (orphan.advice.kind == Advice::Kind::kNone) {
      orphan.advice = {Advice::Kind::kRollBack,
                       "the log shows that this branch is not part of any commit"};
    }
    answer.orphans.push_back(std::move(orphan));
  }
  return answer;
}

}  // namespace assent::coordinator
