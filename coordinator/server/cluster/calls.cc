#include "coordinator/server/cluster/calls.h"

#include <chrono>
#include <utility>

#include "base/net/address.h"
#include "coordinator/server/state/limits.h"

namespace assent::coordinator {
namespace {

using ChangeKind = txlog::MembershipChange::Kind;

Result<ChangeCall> ChangeOf(ChangeKind kind, txlog::Member member, bool force = false) {
  if (member.id == 0) return InvalidArgument("id is 0: member ids begin at 1");
  return ChangeCall{.change = {.kind = kind, .member = std::move(member)}, .force = force};
}

}  // namespace

Result<MembersCall> FromProto(const v1::ListMembersRequest&) { return MembersCall{}; }

Result<ChangeCall> FromProto(const v1::AddMemberRequest& request) {
  if (Status s = net::CheckDialAddress("peer_address", request.peer_address()); !s.ok()) return s;
  if (Status s = net::CheckDialAddress("address", request.address()); !s.ok()) return s;
  return ChangeOf(ChangeKind::kAddLearner, {.id = request.id(),
                                            .peer_address = request.peer_address(),
                                            .address = request.address(),
                                            .voter = false});
}

Result<ChangeCall> FromProto(const v1::PromoteMemberRequest& request) {
  return ChangeOf(ChangeKind::kPromote, {.id = request.id()});
}

Result<ChangeCall> FromProto(const v1::RemoveMemberRequest& request) {
  return ChangeOf(ChangeKind::kRemove, {.id = request.id()}, request.force());
}

Result<TransferCall> FromProto(const v1::TransferLeadershipRequest& request) {
  constexpr uint64_t kDrainDefaultMs = 10'000;
  constexpr uint64_t kDrainMaxMs = 600'000;
  const uint64_t ms = request.drain_ms() == 0 ? kDrainDefaultMs : request.drain_ms();
  if (ms > kDrainMaxMs) {
    return InvalidArgument("drain_ms " + std::to_string(ms) + " is more than " +
                           std::to_string(kDrainMaxMs) + ": use a lower value");
  }
  return TransferCall{.to = request.to(), .drain = std::chrono::milliseconds(ms)};
}

Result<SetGroupsCall> FromProto(const v1::SetGroupsRequest& request) {
  if (request.count() == 0 || request.count() > kGroupsMax) {
    return InvalidArgument("count is " + std::to_string(request.count()) + ": must be 1 to " +
                           std::to_string(kGroupsMax));
  }
  return SetGroupsCall{.count = request.count()};
}

void Fill(const txlog::GroupProgress& from, v1::ListMembersReply* to) {
  to->set_term(from.group.term);
  to->set_leader(from.group.leader);
  to->set_last_index(from.last_index);
  to->set_commit_index(from.commit_index);
  for (const txlog::MemberProgress& progress : from.members) {
    v1::Member* one = to->add_members();
    one->set_id(progress.member.id);
    one->set_peer_address(progress.member.peer_address);
    one->set_address(progress.member.address);
    one->set_voter(progress.member.voter);
    one->set_leader(progress.member.id == from.group.leader);
    one->set_match_index(progress.match_index);
    one->set_reachable(progress.reachable);
  }
}

}  // namespace assent::coordinator
