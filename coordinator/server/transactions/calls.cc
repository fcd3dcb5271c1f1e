#include "coordinator/server/transactions/calls.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>

#include "adapters/common/kinds.h"
#include "base/utf8_prefix.h"
#include "coordinator/server/wire/refused_calls.h"
#include "link/wire.h"

namespace assent::coordinator {
namespace {

using link::Milliseconds;

void FillDetail(const Refusal& from, v1::ErrorDetail* to) {
  RefusedCalls::OfProcess().by_reason[static_cast<size_t>(from.reason)].Add();
  to->set_reason(static_cast<v1::Reason>(from.reason));
  to->set_retry_delay_ms(from.retry_delay_ms);
  to->set_gtrid(from.gtrid);
  to->set_leader(from.leader);
}

uint64_t Microseconds(Duration duration) {
  const auto us = std::chrono::duration_cast<std::chrono::microseconds>(duration).count();
  return us > 0 ? static_cast<uint64_t>(us) : 0;
}

void FillMoments(const TransactionView& from, v1::Timing* to) {
  auto add = [&](v1::MomentKind kind, MonotonicTime at, const std::string& gid) {
    if (!IsSet(at)) return;
    v1::Moment* moment = to->add_moments();
    moment->set_kind(kind);
    moment->set_gid(gid);
    moment->set_at_us(Microseconds(at - from.times.begun));
  };
  add(v1::MOMENT_KIND_COMMIT, from.times.commit_asked, "");
  for (const BranchView& branch : from.branches) {
    const std::string gid = ToString(branch.gid);
    add(v1::MOMENT_KIND_REGISTERED, branch.times.registered, gid);
    add(v1::MOMENT_KIND_PREPARE, branch.times.asked, gid);
    add(v1::MOMENT_KIND_VOTE, branch.times.voted, gid);
    add(v1::MOMENT_KIND_CONFIRMED, branch.times.ended, gid);
  }
  add(v1::MOMENT_KIND_PROPOSED, from.times.proposed, "");
  add(v1::MOMENT_KIND_DECIDED, from.times.decided, "");
  // Many happen at the same moment: then the order of the kinds is theirs.
  std::sort(to->mutable_moments()->begin(), to->mutable_moments()->end(),
            [](const v1::Moment& a, const v1::Moment& b) {
              return std::tuple(a.at_us(), a.kind(), std::string_view(a.gid())) <
                     std::tuple(b.at_us(), b.kind(), std::string_view(b.gid()));
            });
}

void FillTiming(const TransactionView& from, v1::Timing* to) {
  const Phases took = PhasesOf(from.times, from.now);
  to->set_work_us(Microseconds(took.work));
  to->set_prepare_us(Microseconds(took.prepare));
  to->set_decide_us(Microseconds(took.decide));
  to->set_apply_us(Microseconds(took.apply));
  if (!IsSet(from.times.ended)) return;
  to->set_ended_ms(std::max<uint64_t>(Microseconds(from.now - from.times.ended) / 1000, 1));
}

void FillView(const TransactionView& from, v1::Transaction* to) {
  to->set_gtrid(ToString(from.gtrid));
  if (from.state) to->set_state(static_cast<v1::State>(*from.state));
  if (from.outcome) to->set_outcome(static_cast<v1::Outcome>(*from.outcome));
  for (const BranchView& branch : from.branches) {
    v1::Branch* one = to->add_branches();
    one->set_gid(ToString(branch.gid));
    one->set_resource(branch.gid.bqual.resource);
    one->set_state(static_cast<v1::BranchState>(branch.state));
    one->set_agent(branch.agent);
    one->set_detail(branch.detail);
    one->set_evidence(branch.evidence);
    one->set_kind(branch.kind);
  }
  if (from.abort) FillAbort(*from.abort, to->mutable_abort());
  to->set_label(from.label);
  to->set_client_key(from.client_key);
  to->set_begun_by(from.begun_by);
  to->set_remaining_ms(Milliseconds(from.remaining));
  to->set_age_ms(static_cast<uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(from.age).count()));
  if (from.mode) {
    to->set_protocol(*from.mode == Mode::kQuorum ? v1::PROTOCOL_THREE_PHASE
                                                 : v1::PROTOCOL_TWO_PHASE);
  }
  to->set_progress(from.progress);
  if (IsSet(from.times.begun)) FillTiming(from, to->mutable_timing());
}

void FillWhole(const TransactionView& from, v1::Transaction* to) {
  FillView(from, to);
  if (to->has_timing()) FillMoments(from, to->mutable_timing());
}

}  // namespace

Status CheckLength(const std::string& field, const std::string& value, size_t max) {
  if (value.size() <= max) return Ok();
  return InvalidArgument(field + " has " + std::to_string(value.size()) + " bytes, at most " +
                         std::to_string(max) + " are allowed: '" + Utf8Prefix(value, 32) + "...'");
}

void FillAbort(const AbortReason& from, v1::Abort* to) {
  to->set_cause(static_cast<v1::AbortCause>(from.cause));
  to->set_branch_cause(static_cast<v1::BranchCause>(from.failure.cause));
  to->set_database_code(from.failure.code);
  to->set_message(from.failure.message);
  if (!from.gid) return;
  to->set_resource(from.gid->bqual.resource);
  to->set_gid(ToString(*from.gid));
}

grpc::Status ToGrpc(const Refusal& refusal) {
  v1::ErrorDetail detail;
  FillDetail(refusal, &detail);
  return rpc::ToGrpc(refusal.status, detail);
}

void Fill(const Refusal& from, v1::CallError* to) {
  to->set_code(static_cast<uint32_t>(from.status.code()));
  to->set_message(from.status.message());
  FillDetail(from, to->mutable_detail());
}

void Fill(const BeginAnswer& from, v1::BeginReply* to) {
  to->set_gtrid(ToString(from.gtrid));
  to->set_remaining_ms(Milliseconds(from.remaining));
  to->set_protocol(from.mode == Mode::kQuorum ? v1::PROTOCOL_THREE_PHASE : v1::PROTOCOL_TWO_PHASE);
  if (from.committed_before) to->set_outcome(v1::OUTCOME_COMMITTED);
  if (from.groups > 1) to->set_groups(from.groups);

  for (const BegunBranch& branch : from.branches) {
    v1::RegisteredBranch* one = to->add_branches();
    one->set_resource(branch.resource);
    one->set_kind(branch.kind);
    if (!branch.gid) continue;
    one->set_gid(ToString(*branch.gid));
    if (!branch.app_held) {
      one->set_agent_incarnation(branch.holder);
      continue;
    }
    if (const adapters::Kind* kind = adapters::FindKind(branch.kind)) {
      adapters::BranchStatements statements = kind->statements(*branch.gid);
      const SessionMark& mark = branch.mark;
      if (!mark.text.empty() && !mark.connection_id.empty() && kind->vote_itself != nullptr &&
          (mark.tells || !kind->vote_needs_answer)) {
        kind->vote_itself(*branch.gid, {mark.text, mark.connection_id}, &statements);
      }
      if (kind->require_finishable != nullptr && !branch.served.user.empty()) {
        kind->require_finishable(branch.served.user, branch.served.identity, &statements);
      }
      link::Fill(std::move(statements), one->mutable_statements());
    }
  }
}

void Fill(const CommitAnswer& from, v1::CommitReply* to) {
  to->set_outcome(static_cast<v1::Outcome>(from.outcome));
  to->set_applied(from.applied);
  to->set_heuristic(from.heuristic);
  if (from.abort) FillAbort(*from.abort, to->mutable_abort());
  if (from.next) Fill(*from.next, to->mutable_next());
  if (from.applied) return;
  for (const PendingBranch& branch : from.pending) {
    v1::PendingBranch* one = to->add_pending();
    one->set_gid(ToString(branch.gid));
    one->set_resource(branch.gid.bqual.resource);
    one->set_reason(branch.reason);
    one->set_yours(branch.yours);
    one->set_later_evidence(branch.later_evidence);
  }
}

void Fill(const ReportAnswer&, v1::ReportFinishedReply*) {}

void Fill(const RollbackAnswer& from, v1::RollbackReply* to) {
  to->set_outcome(static_cast<v1::Outcome>(from.outcome));
  if (from.abort) FillAbort(*from.abort, to->mutable_abort());
}

void Fill(const TransactionView& from, v1::GetReply* to) {
  FillWhole(from, to->mutable_transaction());
}

void Fill(const PastAnswer& from, v1::ListPastReply* to) {
  for (const TransactionView& view : from.slowest) FillWhole(view, to->add_slowest());
  for (const TransactionView& view : from.aborted) FillWhole(view, to->add_aborted());
}

void Fill(const ListAnswer& from, v1::ListReply* to) {
  for (const TransactionView& view : from.transactions) FillView(view, to->add_transactions());
  to->set_more(from.more);
}

void Fill(const StatusAnswer& from, v1::GetStatusReply* to) {
  to->set_cluster(from.cluster);
  to->set_cluster_uuid(from.cluster_uuid);
  to->set_group(from.group);
  to->set_group_incarnation(from.incarnation);
  to->set_term(from.term);
  to->set_leader(from.leader);
  to->set_applied_index(from.applied_index);
  for (const AgentStatusView& agent : from.agents) {
    v1::AgentStatus* one = to->add_agents();
    one->set_agent_id(agent.agent_id);
    one->set_peer(agent.peer);
    one->set_version(agent.version);
    one->set_connected_ms(Milliseconds(agent.connected));
    one->set_drained(agent.drained);
    for (const std::string& resource : agent.resources) one->add_resources(resource);
  }
  for (const ResourceStatusView& resource : from.resources) {
    v1::ResourceStatus* one = to->add_resources();
    one->set_name(resource.name);
    one->set_kind(resource.kind);
    one->set_identity(resource.identity);
    one->set_server(resource.server);
    one->set_agents(resource.agents);
    one->set_pending_branches(resource.pending_branches);
    one->set_oldest_pending_ms(Milliseconds(resource.oldest_pending));
    one->set_oldest_undecided_ms(Milliseconds(resource.oldest_undecided));
    for (const std::string& agent : resource.absent_agents) one->add_absent_agents(agent);
    if (resource.paused) {
      one->set_paused_by(resource.paused->who);
      one->set_pause_reason(resource.paused->reason);
      one->set_paused_at_ms(resource.paused->at_ms);
    }
    for (const AgentTroubleView& trouble : resource.troubles) {
      v1::AgentTrouble* told = one->add_troubles();
      told->set_agent_id(trouble.agent_id);
      told->set_problem(trouble.problem);
    }
  }
  to->set_live_transactions(from.live);
  to->set_unfinished_transactions(from.unfinished);
  to->set_heuristic_transactions(from.heuristic);
  to->set_retired(from.retired);
  to->set_catalog_incomplete(from.catalog_incomplete);
  to->set_catalog_awaits_upgrade(from.catalog_awaits_upgrade);
  to->set_last_backup_ms(from.last_backup_ms);
  if (from.groups > 1) to->set_groups(from.groups);
}

void Fill(const ForgetAnswer&, v1::ForgetReply*) {}
void Fill(const MembershipAnswer&, v1::AddMemberReply*) {}
void Fill(const MembershipAnswer&, v1::PromoteMemberReply*) {}
void Fill(const MembershipAnswer&, v1::RemoveMemberReply*) {}
void Fill(const MembershipAnswer&, v1::TransferLeadershipReply*) {}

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

// ---- What clients ask for -----------------------------------------------------------------------

namespace {

// The mark of a session is written into SQL.
constexpr size_t kMarkBytesMax = 64;
bool InMark(char c) {
  return c == '-' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

Result<std::vector<BranchAsked>> ReadBranches(
    const google::protobuf::RepeatedPtrField<v1::BranchRequest>& branches) {
  std::vector<BranchAsked> asked;
  for (const v1::BranchRequest& one : branches) {
    asked.push_back({.resource = one.resource()});
    if (!one.has_app_held()) continue;
    Result<AppHeldNews> news = link::FromProto(one.app_held());
    if (!news.ok()) {
      return InvalidArgument("branch on resource '" + one.resource() +
                             "': " + news.status().message());
    }
    asked.back().app_held = std::move(*news);
    const std::string& mark = one.app_held().mark();
    if (mark.size() > kMarkBytesMax || !std::all_of(mark.begin(), mark.end(), InMark)) {
      return InvalidArgument("branch on resource '" + one.resource() + "': app_held.mark '" +
                             mark.substr(0, kMarkBytesMax) + "' must be at most " +
                             std::to_string(kMarkBytesMax) + " letters, digits and '-'");
    }
    asked.back().mark = {mark, one.app_held().connection_id(), one.app_held().tells()};
  }
  return asked;
}

Result<std::vector<Ticket>> ReadTickets(
    const google::protobuf::RepeatedPtrField<v1::Ticket>& tickets) {
  if (tickets.size() > kTicketsMax) {
    return InvalidArgument("tickets has " + std::to_string(tickets.size()) + " entries, at most " +
                           std::to_string(kTicketsMax) +
                           " are taken: one for each branch is enough");
  }
  std::vector<Ticket> read;
  for (const v1::Ticket& one : tickets) {
    Result<Gid> gid = ParseGid(one.gid());
    if (!gid.ok()) return InvalidArgument("tickets: " + gid.status().message());
    if (one.evidence().size() > link::kEvidenceBytesMax) {
      return InvalidArgument("ticket of " + one.gid() + ": evidence has " +
                             std::to_string(one.evidence().size()) + " bytes, at most " +
                             std::to_string(link::kEvidenceBytesMax) +
                             " are allowed: hand in the ticket as the agent gave it");
    }
    read.push_back({.gid = std::move(*gid),
                    .agent_incarnation = one.agent_incarnation(),
                    .evidence = one.evidence(),
                    .read_only = one.read_only()});
  }
  return read;
}

// The gids of a field `finished` or `gids`.
Result<std::vector<Gid>> ReadGids(const std::string& field,
                                  const google::protobuf::RepeatedPtrField<std::string>& gids) {
  if (gids.size() > kFinishedMax) {
    return InvalidArgument(field + " has " + std::to_string(gids.size()) + " gids, at most " +
                           std::to_string(kFinishedMax) +
                           " are taken at once: send the others with another call");
  }
  std::vector<Gid> read;
  for (const std::string& text : gids) {
    Result<Gid> gid = ParseGid(text);
    if (!gid.ok()) return InvalidArgument(field + ": " + gid.status().message());
    read.push_back(std::move(*gid));
  }
  return read;
}

}  // namespace

Result<BeginCall> FromProto(const v1::BeginRequest& request) {
  Status key = CheckLength("client_key", request.client_key(), kClientKeyBytesMax);
  if (!key.ok()) return key;
  Status label = CheckLength("label", request.label(), kLabelBytesMax);
  if (!label.ok()) return label;
  if (!v1::Protocol_IsValid(request.protocol())) {
    return InvalidArgument("protocol " + std::to_string(request.protocol()) +
                           ": must be TWO_PHASE (1) or THREE_PHASE (2)");
  }
  Result<std::vector<BranchAsked>> branches = ReadBranches(request.branches());
  if (!branches.ok()) return branches.status();
  Result<std::vector<Gid>> finished = ReadGids("finished", request.finished());
  if (!finished.ok()) return finished.status();
  const bool three_phase = request.protocol() == v1::PROTOCOL_THREE_PHASE;
  return BeginCall{.timeout = std::chrono::milliseconds(request.timeout_ms()),
                   .client_key = request.client_key(),
                   .label = request.label(),
                   .branches = std::move(*branches),
                   .finished = std::move(*finished),
                   .mode = three_phase ? Mode::kQuorum : Mode::kTwoPhase,
                   .client = request.client()};
}

Result<CommitCall> FromProto(const v1::CommitRequest& request) {
  Result<Gtrid> gtrid = ParseGtrid(request.gtrid());
  if (!gtrid.ok()) return gtrid.status();
  if (request.acknowledgement() < v1::ACKNOWLEDGEMENT_UNSPECIFIED ||
      request.acknowledgement() > v1::ACKNOWLEDGEMENT_APPLIED) {
    return InvalidArgument("acknowledgement " + std::to_string(request.acknowledgement()) +
                           ": must be DECIDED (1) or APPLIED (2)");
  }
  Result<std::vector<Ticket>> tickets = ReadTickets(request.tickets());
  if (!tickets.ok()) return tickets.status();
  Result<std::vector<Gid>> finished = ReadGids("finished", request.finished());
  if (!finished.ok()) return finished.status();
  CommitCall call{.gtrid = std::move(*gtrid),
                  .wait_for_applied = request.acknowledgement() != v1::ACKNOWLEDGEMENT_DECIDED,
                  .tickets = std::move(*tickets),
                  .finished = std::move(*finished)};
  if (!request.has_next()) return call;
  if (!request.next().client_key().empty()) {
    return InvalidArgument("next: client_key '" + request.next().client_key() +
                           "' is not taken here, since its answer would come too late: call Begin");
  }
  Result<BeginCall> next = FromProto(request.next());
  if (!next.ok()) return InvalidArgument("next: " + next.status().message());
  call.next = std::move(*next);
  return call;
}

Result<RollbackCall> FromProto(const v1::RollbackRequest& request) {
  Result<Gtrid> gtrid = ParseGtrid(request.gtrid());
  if (!gtrid.ok()) return gtrid.status();
  return RollbackCall{.gtrid = std::move(*gtrid)};
}

Result<GetCall> FromProto(const v1::GetRequest& request) {
  Result<Gtrid> gtrid = ParseGtrid(request.gtrid());
  if (!gtrid.ok()) return gtrid.status();
  return GetCall{.gtrid = std::move(*gtrid)};
}

Result<ReportCall> FromProto(const v1::ReportFinishedRequest& request) {
  Result<std::vector<Gid>> gids = ReadGids("gids", request.gids());
  if (!gids.ok()) return gids.status();
  if (request.unused_size() > kFinishedMax) {
    return InvalidArgument("unused has " + std::to_string(request.unused_size()) +
                           " gtrids, at most " + std::to_string(kFinishedMax) +
                           " are taken at once: send the others with another call");
  }
  ReportCall call{.gids = std::move(*gids), .leaving = request.leaving()};
  for (const std::string& text : request.unused()) {
    Result<Gtrid> gtrid = ParseGtrid(text);
    if (!gtrid.ok()) return InvalidArgument("unused: " + gtrid.status().message());
    call.unused.push_back(*std::move(gtrid));
  }
  return call;
}

Result<ListCall> FromProto(const v1::ListRequest& request) {
  ListCall call{.limit = request.limit() == 0 ? kListDefault : request.limit()};
  if (call.limit > kListMax) {
    return InvalidArgument("limit " + std::to_string(call.limit) + ": at most " +
                           std::to_string(kListMax) + " at once; go on with `after`");
  }
  for (int state : request.states()) {
    if (state < v1::STATE_ACTIVE || state > v1::STATE_EXPIRED) {
      return InvalidArgument("state " + std::to_string(state) + " is none of assent.v1.State");
    }
    call.states.push_back(static_cast<ViewState>(state));
  }
  if (!request.after().empty()) {
    Result<Gtrid> after = ParseGtrid(request.after());
    if (!after.ok()) return after.status();
    call.after = std::move(*after);
  }
  if (Status find = CheckLength("find", request.find(), kFindBytesMax); !find.ok()) return find;
  call.find = request.find();
  return call;
}

Result<PastCall> FromProto(const v1::ListPastRequest& request) {
  return PastCall{.limit = request.limit() == 0 ? kListMax : request.limit()};
}

}  // namespace assent::coordinator
