#include "coordinator/server/cluster/membership.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "coordinator/server/audit/found_text.h"
#include "coordinator/server/cluster/member_guard.h"

namespace assent::coordinator {

void Membership::List(MembersCall& call) {
  node_.log().ListMembers([reply = std::move(call.reply)](txlog::GroupProgress progress) {
    reply(std::move(progress));
  });
}

void Membership::Change(ChangeCall& call) {
  if (!node_.leader()) {
    call.reply(node_.NotLeading());
    return;
  }
  using Kind = txlog::MembershipChange::Kind;
  const Kind what = call.change.kind;
  audit_.Around<ChangeCall>(call,
                            what == Kind::kAddLearner ? acts::Kind::kAddMember
                            : what == Kind::kPromote  ? acts::Kind::kPromoteMember
                                                      : acts::Kind::kRemoveMember,
                            std::to_string(call.change.member.id),
                            WithForce(call.force, FoundText(node_.group())),
                            [this](ChangeCall& recorded) { Apply(recorded); });
}

void Membership::Apply(ChangeCall& call) {
  if (call.change.kind == txlog::MembershipChange::Kind::kRemove && !call.force) {
    return CheckRemoval(std::move(call));
  }
  // No leader hint, even if leadership was lost meanwhile: the change may have been applied, and a
  // client that followed the hint would repeat it.
  node_.log().ChangeMembership(std::move(call.change),
                               [reply = std::move(call.reply)](Status status) {
                                 if (status.ok()) {
                                   reply(MembershipAnswer{});
                                 } else {
                                   reply(Refusal{std::move(status)});
                                 }
                               });
}

void Membership::CheckRemoval(ChangeCall call) {
  const uint64_t member = call.change.member.id;
  node_.log().ListMembers(
      [this, member, call = std::move(call)](txlog::GroupProgress group) mutable {
        if (std::optional<Status> why = WhyNotRemove(group, member)) {
          return call.reply(Refusal{*std::move(why)});
        }
        call.force = true;
        call.by = {};  // Already audited.
        if (!node_.PostAndWake([this, call]() mutable { Change(call); })) call.reply(Stopping());
      });
}

void Membership::Transfer(TransferCall& call) {
  audit_.Around<TransferCall>(call, acts::Kind::kTransferLead,
                              call.to == 0 ? "the most up-to-date node" : std::to_string(call.to),
                              FoundText(node_.group()),
                              [this](TransferCall& recorded) { handover_.Ask(recorded); });
}

void Membership::RaiseRecordSet(const MembersRead& event) {
  const bool all = std::ranges::all_of(node_.group().members, [&](const txlog::Member& member) {
    return event.members.contains(member.id);
  });
  if (!all || !node_.Ready() || node_.RecordSet() >= event.record_set) return;
  node_.Propose(RecordSetRaised{event.record_set});
}

}  // namespace assent::coordinator
