#include "tests/simulation/system/recovery_operator.h"

#include <algorithm>
#include <type_traits>
#include <utility>

namespace assent::simulation {

using coordinator::Advice;

template <typename T, typename Call>
void RecoveryOperator::Ask(Call call, std::function<void(const T&)> then) {
  SimNode* leader = members_.Leader();
  if (leader == nullptr) return;
  if constexpr (requires { call.by; }) {
    call.by = {.who = "on-call", .named = true, .reason = "restore"};
  }
  call.reply = [this, leader, then = std::move(then)](coordinator::Answer<T> answer) {
    leader->Effect([this, then, answer = std::move(answer)] {
      if (const T* value = std::get_if<T>(&answer)) return then(*value);
      const Status& why = std::get<coordinator::Refusal>(answer).status;
      world_.timeline.Trace([&] { return "operator: is refused: " + why.message(); });
      if (std::is_same_v<Call, coordinator::ResolveCall> &&
          why.code() == Code::kFailedPrecondition) {
        ++counts_.refused;
      }
    });
  };
  leader->ToDriver([call = std::move(call)](coordinator::Driver& driver) { driver.Post(call); });
}

void RecoveryOperator::Run() {
  Timeline& timeline = world_.timeline;
  if (timeline.Chance(200)) upgraded_at_ = timeline.Draw(8 * kSecond);
  guesses_ = static_cast<unsigned>(timeline.Draw(1'000));
  Loop();
}

void RecoveryOperator::OnRestored(const coordinator::DecisionTable::State& backup) {
  backups_ = {backup};
  unprovable_.clear();
  restored_ = true;
}

void RecoveryOperator::Loop() {
  Timeline& timeline = world_.timeline;
  timeline.After(timeline.Between(20 * kMilli, 500 * kMilli), [this] { Loop(); });
  if (timeline.now() >= upgraded_at_) RaiseRecordSet();
  if (!calm_ && (backups_.empty() || timeline.Chance(200))) TakeBackup();
  if (!restored_) return;
  ConfirmCatalogIfComplete();
  timeline.Chance(750) ? ListOrphans() : ListInDoubt();
}

// Stands in for coordinator::MemberVersions.
void RecoveryOperator::RaiseRecordSet() {
  SimNode* leader = members_.Leader();
  if (leader == nullptr || !leader->driver().awaits_record_set()) return;
  coordinator::MembersRead read{.record_set = coordinator::kRecordSet};
  for (const auto& member : leader->raft().config().members) read.members.insert(member.id);
  leader->ToDriver([read](coordinator::Driver& driver) { driver.Post(read); });
}

void RecoveryOperator::TakeBackup() {
  Ask<coordinator::BackupAnswer>(coordinator::BackupCall{}, [this](const auto& backup) {
    backups_.push_back(*world_.codec.DecodeState(backup.state));
  });
}

void RecoveryOperator::ConfirmCatalogIfComplete() {
  Ask<coordinator::ResourcesAnswer>(coordinator::ResourcesCall{}, [this](const auto& catalog) {
    const auto listed = [&](const std::unique_ptr<SimAgent>& agent) {
      return std::ranges::any_of(catalog.resources, [&](const coordinator::ListedResource& one) {
        return one.entry.agents.contains(agent->id());
      });
    };
    if (catalog.incomplete.empty() || !std::ranges::all_of(agents_, listed)) return;
    world_.timeline.Trace([] { return "operator: confirms the catalog"; });
    Ask<coordinator::CatalogAnswer>(
        coordinator::CatalogCall{.change = {.kind = coordinator::CatalogChange::Kind::kConfirm}},
        [](const auto&) {});
  });
}

void RecoveryOperator::ListOrphans() {
  Ask<coordinator::OrphansAnswer>(coordinator::OrphansCall{}, [this](const auto& answer) {
    for (const coordinator::Orphan& orphan : answer.orphans) {
      if (world_.checker.Of(orphan.gid).destroyed()) Handle(orphan);
    }
  });
}

void RecoveryOperator::ListInDoubt() {
  coordinator::InDoubtCall call;
  call.inspect = true;
  Ask<coordinator::InDoubtAnswer>(std::move(call), [this](const auto& answer) {
    for (const coordinator::InDoubtView& view : answer.transactions) {
      const Gtrid& gtrid = view.transaction.gtrid;
      if (!world_.checker.Of(gtrid).destroyed()) continue;
      for (const branch::Inspection& one : view.inspections) {
        if (IsPrepared(one.found)) CheckAdvice(one.gid, view.advice);
      }
      if (!world_.timeline.Chance(guesses_)) continue;
      world_.timeline.Trace([&] { return "operator: forgets " + Short(gtrid); });
      Ask<coordinator::ForgetAnswer>(coordinator::ForgetCall{.gtrid = gtrid, .reply = {}},
                                     [](const auto&) {});
    }
  });
}

// The tool prints SQL for its advice, so the advice must be safe without the checks of `resolve`.
void RecoveryOperator::CheckAdvice(const Gid& gid, const Advice& advice) {
  world_.timeline.Trace([&] {
    return "operator: advice " + std::to_string(static_cast<int>(advice.kind)) + " on " +
           Short(gid) + ": " + advice.reason;
  });
  if (advice.kind != Advice::Kind::kCommit && advice.kind != Advice::Kind::kRollBack) return;
  if (std::ranges::count(advice.withheld, gid) > 0) return;
  const bool prepared = std::ranges::any_of(
      agents_, [&](const auto& agent) { return agent->database().prepared().contains(gid); });
  if (!prepared) return;
  const bool commit =
      advice.kind == Advice::Kind::kCommit && std::ranges::count(advice.replaced, gid) == 0;
  world_.checker.Of(gid).CheckAtomic(gid, commit, "the advice");
}

void RecoveryOperator::Handle(const coordinator::Orphan& orphan) {
  Timeline& timeline = world_.timeline;
  const Advice::Kind advised = orphan.advice.kind;
  CheckAdvice(orphan.gid, orphan.advice);
  unprovable_.erase(orphan.gid.gtrid);
  if (advised == Advice::Kind::kUnprovable || !orphan.advice.withheld.empty()) {
    unprovable_.insert(orphan.gid.gtrid);
  }
  if (!calm_ && timeline.Chance(500)) return;
  coordinator::ResolveCall call;
  call.gtrid = orphan.gid.gtrid;
  if (timeline.Chance(300)) call.only = orphan.gid.bqual;
  if (!calm_ && timeline.Chance(guesses_)) {
    call.request.commit = timeline.Chance(500);
  } else if (advised == Advice::Kind::kCommit || advised == Advice::Kind::kRollBack) {
    call.request.commit = advised == Advice::Kind::kCommit;
  } else {
    return;
  }
  Resolve(call);
}

// As assentctl does: asks for the plan, and submits it after the prompt.
void RecoveryOperator::Resolve(const coordinator::ResolveCall& call) {
  world_.timeline.Trace([&] {
    return std::string("operator: ") + (call.plan.empty() ? "plans " : "orders ") +
           (call.request.commit ? "commit of " : "rollback of ") + Short(call.gtrid);
  });
  Ask<coordinator::ResolveAnswer>(call, [this, call](const auto& answer) {
    if (call.plan.empty() && !answer.plan.empty()) {
      coordinator::ResolveCall confirmed = call;
      confirmed.plan = answer.plan;
      return world_.timeline.After(world_.timeline.Draw(400 * kMilli),
                                   [this, confirmed] { Resolve(confirmed); });
    }
    for (const coordinator::ResolvedBranch& one : answer.branches) {
      if (one.plan.act == coordinator::ResolutionAction::kNothing) continue;
      if (one.state == link::BranchState::kCommitted) ++counts_.committed;
      if (one.state == link::BranchState::kRolledBack) ++counts_.rolled_back;
    }
  });
}

}  // namespace assent::simulation
