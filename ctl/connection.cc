#include "ctl/connection.h"

#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "base/ids.h"
#include "base/rpc/status.h"

namespace assent::ctl {
namespace {

constexpr uint32_t kPageMax = 1000;  // ListRequest.limit.

constexpr char kGroupHeader[] = "assent-group";  // See admin_service.proto.

// How long a coordinator may wait for databases before it answers.
constexpr std::chrono::seconds kDatabases{5};
constexpr std::chrono::seconds kExamination{10};  // The same where it has them tried,
constexpr std::chrono::seconds kResolution{7};    // and where a backup point may come before it.

// While others may still choose a leader, how long until they are asked again.
constexpr std::chrono::milliseconds kElectionPoll{50};

// How much longer than an answer a backup may take to arrive.
constexpr std::chrono::minutes kBackupMax{10};

}  // namespace

Result<Connection> Connection::Make(const ConnectionOptions& options) {
  Result<Nodes> nodes = Nodes::Make(options);
  if (!nodes.ok()) return nodes.status();
  return Connection(options.timeout, *std::move(nodes));
}

void Connection::NameGroup(grpc::ClientContext& context) const {
  if (group_) context.AddMetadata(kGroupHeader, std::to_string(*group_));
}

template <typename Stub, typename Request, typename Reply>
Nodes::Attempt Connection::Calling(Method<Stub, Request, Reply> method, const Request& request,
                                   Reply* reply) const {
  return [this, method, &request, reply](const Nodes::Node& node, grpc::ClientContext& context) {
    NameGroup(context);
    reply->Clear();
    return (node.Get(static_cast<const Stub*>(nullptr)).*method)(&context, request, reply);
  };
}

template <typename Stub, typename Request, typename Reply>
Status Connection::Call(Method<Stub, Request, Reply> method, const Request& request, Reply* reply,
                        std::chrono::milliseconds more) {
  return nodes_.Try(Calling(method, request, reply), more);
}

template <typename Stub, typename Request, typename Reply>
Status Connection::Read(Method<Stub, Request, Reply> method, const Request& request, Reply* reply) {
  return nodes_.TryAgain(Calling(method, request, reply), timeout_);
}

Result<Connection::GroupStatus> Connection::GetStatus() {
  GroupStatus group;
  v1::GetStatusReply& own = group.status;
  if (Status s = Read(&Admin::GetStatus, v1::GetStatusRequest(), &own); !s.ok()) return s;
  group.by_leader = own.leader();
  if (group.by_leader) {
    group.of_leader = own;
    return group;
  }
  const size_t asked = nodes_.current();
  v1::GetStatusReply of_leader;
  // Where a leader can be reached, this goes on to it.
  const auto members = ListMembers();
  if (members.ok() && members->leader() != 0 && members->node() == members->leader()) {
    group.by_leader =
        Call(&Admin::GetStatus, v1::GetStatusRequest(), &of_leader).ok() && of_leader.leader();
  }
  nodes_.AskFirst(asked);
  if (!group.by_leader) return group;
  group.of_leader = of_leader;
  own.set_groups(std::max(own.groups(), of_leader.groups()));
  own.set_live_transactions(of_leader.live_transactions());
  own.set_unfinished_transactions(of_leader.unfinished_transactions());
  own.set_heuristic_transactions(of_leader.heuristic_transactions());
  own.mutable_agents()->Swap(of_leader.mutable_agents());
  own.mutable_resources()->Swap(of_leader.mutable_resources());
  return group;
}

std::vector<Nodes::Told> Connection::AskEachNode(std::chrono::milliseconds limit) {
  const size_t asked = nodes_.current();
  const Result<v1::ListMembersReply> members = ListMembers();
  // The way to this one is known, whatever its address is elsewhere.
  std::vector<std::string> endpoints = {answered_by()};
  if (members.ok()) {
    for (const v1::Member& member : members->members()) {
      if (member.id() != members->node() && !member.address().empty()) {
        endpoints.push_back(member.address());
      }
    }
  }
  std::vector<Nodes::Told> answers = nodes_.AskEach(endpoints, limit);
  nodes_.AskFirst(asked);
  return answers;
}

Status Connection::InGroup(std::optional<uint32_t> group, const std::function<Status()>& ask) {
  if (!group) return ask();
  const auto chosen = std::exchange(group_, group);
  Status status = ask();
  group_ = chosen;
  return status;
}

Status Connection::AskOthers(uint32_t count, const std::function<Status()>& ask) {
  if (group_) return Ok();
  Status status;
  for (uint32_t group = 1; group < count && status.ok(); ++group) {
    group_ = group;
    status = ask();
  }
  group_.reset();
  return status;
}

Result<uint32_t> Connection::CountGroups() {
  v1::GetStatusReply status;
  const Status asked = Read(&Admin::GetStatus, v1::GetStatusRequest(), &status);
  if (!asked.ok()) return asked;
  return std::max(status.groups(), 1u);
}

Status Connection::AskEach(const std::function<Status()>& ask) {
  const Status first = ask();
  if (group_ || first.code() != Code::kInvalidArgument) return first;
  // Where there are several, each wants to be named.
  const Result<uint32_t> groups = CountGroups();
  if (!groups.ok() || *groups == 1) return first;
  group_ = 0;
  const Status asked = ask();
  group_.reset();
  return asked.ok() ? AskOthers(*groups, ask) : asked;
}

Result<v1::ListReply> Connection::List(const std::vector<v1::State>& states, uint32_t limit) {
  auto all = ListOne(states, limit);
  if (!all.ok() || all->groups() <= 1 || group_) return all;
  Status status = AskOthers(all->groups(), [&]() -> Status {
    auto more = ListOne(states, limit);
    if (!more.ok()) return more.status();
    all->mutable_transactions()->MergeFrom(more->transactions());
    all->set_more(all->more() || more->more());
    return Ok();
  });
  if (!status.ok()) return status;
  auto* transactions = all->mutable_transactions();
  std::sort(transactions->begin(), transactions->end(), [](const auto& a, const auto& b) {
    return a.age_ms() != b.age_ms() ? a.age_ms() > b.age_ms() : a.gtrid() < b.gtrid();
  });
  const int surplus = transactions->size() - static_cast<int>(limit);
  if (surplus > 0) {
    all->set_more(true);
    transactions->DeleteSubrange(static_cast<int>(limit), surplus);
  }
  return all;
}

Result<v1::ListReply> Connection::ListOne(const std::vector<v1::State>& states, uint32_t limit) {
  v1::ListReply all;
  for (;;) {
    v1::ListRequest request;
    uint32_t have = static_cast<uint32_t>(all.transactions_size());
    request.set_limit(std::min(kPageMax, limit - have));
    for (v1::State state : states) request.add_states(state);
    if (have > 0) request.set_after(all.transactions(all.transactions_size() - 1).gtrid());
    v1::ListReply page;
    Status status = Read(&Transactions::List, request, &page);
    if (!status.ok()) return status;
    all.set_more(page.more());
    all.set_groups(page.groups());
    bool empty = page.transactions().empty();
    for (v1::Transaction& transaction : *page.mutable_transactions()) {
      *all.add_transactions() = std::move(transaction);
    }
    if (!page.more() || empty || static_cast<uint32_t>(all.transactions_size()) >= limit) {
      return all;
    }
  }
}

Result<v1::Transaction> Connection::Get(const std::string& gtrid) {
  v1::GetRequest request;
  request.set_gtrid(gtrid);
  v1::GetReply reply;
  Status status = Read(&Transactions::Get, request, &reply);
  if (!status.ok()) return status;
  return reply.transaction();
}

Result<v1::ListPastReply> Connection::ListPast(uint32_t limit) {
  v1::ListPastRequest request;
  request.set_limit(limit);
  v1::ListPastReply reply;
  Status status = Read(&Transactions::ListPast, request, &reply);
  if (!status.ok()) return status;
  return reply;
}

Status Connection::Forget(const std::string& gtrid, bool force, const std::string& reason) {
  v1::ForgetRequest request;
  request.set_gtrid(gtrid);
  request.set_force(force);
  request.set_reason(reason);
  v1::ForgetReply reply;
  return Call(&Admin::Forget, request, &reply);
}

Result<v1::RollbackReply> Connection::Rollback(const std::string& gtrid,
                                               const std::string& reason) {
  v1::EndTransactionRequest request;
  request.set_gtrid(gtrid);
  request.set_reason(reason);
  v1::RollbackReply reply;
  Status status = Call(&Admin::EndTransaction, request, &reply);
  if (status.code() == Code::kUnimplemented) {
    // An older coordinator, which keeps no record of operators.
    v1::RollbackRequest plain;
    plain.set_gtrid(gtrid);
    status = Call(&Transactions::Rollback, plain, &reply);
  }
  if (!status.ok()) return status;
  return reply;
}

Result<v1::ListInDoubtReply> Connection::ListInDoubt(const v1::ListInDoubtRequest& request) {
  std::optional<uint32_t> first;  // The group in which the page before has ended.
  const Result<Gtrid> after = ParseGtrid(request.after());
  if (!group_ && after.ok()) {
    const Result<uint32_t> groups = CountGroups();
    if (groups.ok() && *groups > 1) first = after->group;
  }
  v1::ListInDoubtReply reply;
  Status status =
      InGroup(first, [&] { return Call(&Admin::ListInDoubt, request, &reply, kDatabases); });
  if (!status.ok()) return status;
  if (group_ || !request.gtrid().empty()) return reply;
  // The page is filled up from the groups behind it.
  v1::ListInDoubtRequest next = request;
  next.clear_after();
  for (uint32_t group = first.value_or(0) + 1; group < reply.groups() && !reply.more(); ++group) {
    const auto found = static_cast<uint32_t>(reply.transactions_size());
    const bool full = found >= request.limit();
    next.set_limit(full ? 1 : request.limit() - found);
    next.set_inspect(request.inspect() && !full);
    v1::ListInDoubtReply more;
    status = InGroup(group, [&] { return Call(&Admin::ListInDoubt, next, &more, kDatabases); });
    if (!status.ok()) return status;
    if (full) {
      reply.set_more(!more.transactions().empty());
      continue;
    }
    reply.mutable_transactions()->MergeFrom(more.transactions());
    reply.mutable_unasked()->MergeFrom(more.unasked());
    reply.set_more(more.more());
  }
  return reply;
}

Result<v1::ListOrphansReply> Connection::ListOrphans() {
  v1::ListOrphansReply reply;
  Status s = Call(&Admin::ListOrphans, v1::ListOrphansRequest(), &reply, kDatabases);
  if (!s.ok()) return s;
  s = AskOthers(reply.groups(), [&] {
    v1::ListOrphansReply more;
    Status asked = Call(&Admin::ListOrphans, v1::ListOrphansRequest(), &more, kDatabases);
    for (const v1::Orphan& orphan : more.orphans()) {
      // It can tell of its own only.
      const Result<Gid> gid = ParseGid(orphan.gid());
      if (gid.ok() && gid->gtrid.group == group_) *reply.add_orphans() = orphan;
    }
    for (const v1::UnaskedResource& silent : more.unasked()) {
      const bool known = std::ranges::any_of(reply.unasked(), [&](const v1::UnaskedResource& one) {
        return one.resource() == silent.resource();
      });
      if (!known) *reply.add_unasked() = silent;
    }
    return asked;
  });
  if (!s.ok()) return s;
  return reply;
}

Result<v1::ResolveReply> Connection::Resolve(const v1::ResolveRequest& request) {
  v1::ResolveReply reply;
  if (Status s = Call(&Admin::Resolve, request, &reply, kResolution); !s.ok()) return s;
  return reply;
}

Result<v1::ExamineReply> Connection::Examine(const v1::ExamineRequest& request) {
  v1::ExamineReply reply;
  if (Status s = Call(&Admin::Examine, request, &reply, kExamination); !s.ok()) return s;
  return reply;
}

Result<v1::ExamineReply> Connection::InitResource(const std::string& resource,
                                                  const std::string& reason) {
  v1::InitResourceRequest request;
  request.set_resource(resource);
  request.set_reason(reason);
  v1::ExamineReply reply;
  Status s = Call(&Admin::InitResource, request, &reply, kExamination);
  if (s.code() == Code::kUnimplemented) {
    return Status(s.code(), "coordinator " + answered_by() +
                                " is of an older version, which can't do this: upgrade it first");
  }
  if (!s.ok()) return s;
  return reply;
}

Result<v1::ListResourcesReply> Connection::ListResources() {
  v1::ListResourcesReply reply;
  if (Status s = Read(&Admin::ListResources, v1::ListResourcesRequest(), &reply); !s.ok()) return s;
  return reply;
}

Status Connection::RemoveResource(const v1::RemoveResourceRequest& request) {
  // A group lacks the entry if it was added later, or if an earlier attempt was interrupted.
  Status not_found;
  bool removed = false;
  const Status status = AskEach([&] {
    v1::RemoveResourceReply reply;
    Status asked = Call(&Admin::RemoveResource, request, &reply);
    removed = removed || asked.ok();
    if (asked.code() == Code::kNotFound) not_found = std::exchange(asked, Ok());
    return asked;
  });
  return status.ok() && !removed ? not_found : status;
}

Status Connection::ConfirmResources(const std::string& reason) {
  v1::ConfirmResourcesRequest request;
  request.set_reason(reason);
  return AskEach([&] {
    v1::ConfirmResourcesReply reply;
    return Call(&Admin::ConfirmResources, request, &reply);
  });
}

Status Connection::Pause(const std::string& resource, const std::string& reason) {
  v1::PauseRequest request;
  request.set_resource(resource);
  request.set_reason(reason);
  return AskEach([&] {
    v1::PauseReply reply;
    return Call(&Admin::Pause, request, &reply);
  });
}

Status Connection::Resume(const std::string& resource, const std::string& reason) {
  v1::ResumeRequest request;
  request.set_resource(resource);
  request.set_reason(reason);
  return AskEach([&] {
    v1::ResumeReply reply;
    return Call(&Admin::Resume, request, &reply);
  });
}

Result<v1::DrainAgentReply> Connection::DrainAgent(const v1::DrainAgentRequest& request) {
  v1::DrainAgentReply all;
  Status status = AskEach([&] {
    v1::DrainAgentReply reply;
    Status asked = Call(&Admin::DrainAgent, request, &reply);
    all.set_live_branches(all.live_branches() + reply.live_branches());
    all.set_pending_branches(all.pending_branches() + reply.pending_branches());
    return asked;
  });
  if (!status.ok()) return status;
  return all;
}

Result<v1::AskReply> Connection::Ask(const v1::AskRequest& request) {
  v1::AskReply reply;
  const std::chrono::milliseconds limit(request.limit_ms());
  if (Status s = Call(&Admin::Ask, request, &reply, limit); !s.ok()) return s;
  return reply;
}

Result<v1::ListLocksReply> Connection::ListLocks(const v1::ListLocksRequest& request) {
  v1::ListLocksReply reply;
  if (Status s = Call(&Locks::ListLocks, request, &reply); !s.ok()) return s;
  return reply;
}

Result<v1::AcquireLockReply> Connection::AcquireLock(const v1::AcquireLockRequest& request) {
  v1::AcquireLockReply reply;
  const std::chrono::milliseconds wait(request.wait_ms());
  if (Status s = Call(&Locks::AcquireLock, request, &reply, wait); !s.ok()) return s;
  return reply;
}

Status Connection::ReleaseLock(const v1::ReleaseLockRequest& request) {
  v1::ReleaseLockReply reply;
  return Call(&Locks::ReleaseLock, request, &reply);
}

Status Connection::RenewLease(const v1::RenewLeaseRequest& request,
                              std::chrono::milliseconds at_most) {
  v1::RenewLeaseReply reply;
  return nodes_.TryAgain(Calling(&Locks::RenewLease, request, &reply), std::min(timeout_, at_most));
}

Result<v1::BackupPointReply> Connection::BackupPoint(const v1::BackupPointRequest& request) {
  v1::BackupPointReply reply;
  if (Status s = Call(&Admin::BackupPoint, request, &reply); !s.ok()) return s;
  return reply;
}

Result<v1::ListActsReply> Connection::ListActs(uint32_t limit, uint64_t before) {
  v1::ListActsRequest request;
  request.set_limit(limit);
  request.set_before(before);
  v1::ListActsReply reply;
  if (Status s = Read(&Admin::ListActs, request, &reply); !s.ok()) return s;
  return reply;
}

Result<v1::ListMembersReply> Connection::ListMembers() {
  v1::ListMembersReply reply;
  if (Status s = Read(&Admin::ListMembers, v1::ListMembersRequest(), &reply); !s.ok()) return s;
  if (reply.node() == reply.leader()) return reply;
  // Only the leader knows how far each member is.
  for (const v1::Member& member : reply.members()) {
    if (!member.leader() || member.address().empty()) continue;
    const size_t asked = nodes_.current();
    nodes_.AskFirst(member.address());
    v1::ListMembersReply of_leader;
    if (Call(&Admin::ListMembers, v1::ListMembersRequest(), &of_leader).ok()) return of_leader;
    nodes_.AskFirst(asked);
    break;
  }
  return reply;
}

Status Connection::AddMember(const v1::AddMemberRequest& request) {
  v1::AddMemberReply reply;
  return Call(&Admin::AddMember, request, &reply);
}

Status Connection::PromoteMember(uint64_t id, const std::string& reason) {
  v1::PromoteMemberRequest request;
  request.set_id(id);
  request.set_reason(reason);
  v1::PromoteMemberReply reply;
  return Call(&Admin::PromoteMember, request, &reply);
}

Status Connection::SetGroups(uint32_t count, const std::string& reason) {
  v1::SetGroupsRequest request;
  request.set_count(count);
  request.set_reason(reason);
  v1::SetGroupsReply reply;
  return Call(&Admin::SetGroups, request, &reply);
}

Status Connection::RemoveMember(uint64_t id, bool force, const std::string& reason) {
  v1::RemoveMemberRequest request;
  request.set_id(id);
  request.set_force(force);
  request.set_reason(reason);
  v1::RemoveMemberReply reply;
  return Call(&Admin::RemoveMember, request, &reply);
}

Status Connection::TransferLeadership(uint64_t to, std::chrono::milliseconds drain,
                                      const std::string& reason) {
  v1::TransferLeadershipRequest request;
  request.set_to(to);
  request.set_drain_ms(static_cast<uint64_t>(drain.count()));
  request.set_reason(reason);
  v1::TransferLeadershipReply reply;
  return Call(&Admin::TransferLeadership, request, &reply, drain);
}

Result<bool> Connection::TransferIfLeading(uint64_t to, std::chrono::milliseconds drain,
                                           const std::string& reason) {
  v1::TransferLeadershipRequest request;
  request.set_to(to);
  request.set_drain_ms(static_cast<uint64_t>(drain.count()));
  request.set_reason(reason);
  const auto over = std::chrono::steady_clock::now() + timeout_;
  while (nodes_.IsFirstSilent(over)) {
    // A leader that answers is another one.
    const Result<v1::ListMembersReply> members = ListMembers();
    const bool by_other = answered_by() != nodes_.first_given().endpoint;
    if (members.ok() && by_other && members->node() == members->leader()) return false;
    if (std::chrono::steady_clock::now() >= over) {
      return Unavailable("coordinator " + nodes_.first_given().endpoint +
                         " does not answer, and no other is known to lead: see `assentctl member "
                         "list`");
    }
    std::this_thread::sleep_for(kElectionPoll);
  }
  v1::TransferLeadershipReply reply;
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + timeout_ + drain);
  NameGroup(context);
  const Nodes::Node& node = nodes_.first_given();
  v1::ErrorDetail detail;
  const Status status =
      rpc::FromGrpc(node.admin->TransferLeadership(&context, request, &reply), &detail);
  if (status.ok()) return true;
  if (detail.reason() == v1::REASON_NOT_LEADER) return false;
  return nodes_.Explain(node, status, detail);
}

Status Connection::Backup(const std::function<Status(std::string_view)>& take) {
  Status taken;
  Status status = nodes_.Try(
      [&](const Nodes::Node& node, grpc::ClientContext& context) {
        NameGroup(context);
        auto reader = node.admin->Backup(&context, v1::BackupRequest());
        v1::BackupChunk chunk;
        while (reader->Read(&chunk)) {
          taken = take(chunk.data());
          if (!taken.ok()) {
            context.TryCancel();
            break;
          }
        }
        return reader->Finish();
      },
      kBackupMax);
  return taken.ok() ? status : taken;
}

}  // namespace assent::ctl
