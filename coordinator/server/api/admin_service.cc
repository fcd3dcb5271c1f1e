#include "coordinator/server/api/admin_service.h"

#include "base/config/options.h"
#include "base/net/address.h"
#include "base/rpc/caller.h"
#include "coordinator/server/api/call.h"
#include "coordinator/server/recovery/calls.h"
#include "coordinator/server/resources/records.h"

namespace assent::coordinator {
namespace {

using txlog::MembershipChange;

constexpr std::chrono::milliseconds kDrain{10'000};
constexpr std::chrono::milliseconds kDrainMax{600'000};

// Whoever asks one group hears that there are others.
template <typename Reply>
void TellGroups(const Drivers& drivers, Reply* reply) {
  if (drivers.count() > 1) reply->set_groups(drivers.count());
}

// What each group does for itself must be asked of each: a call that names none would be done by
// one of them alone.
bool NamesGroup(const Drivers& drivers, const grpc::CallbackServerContext& context) {
  return drivers.count() == 1 || context.client_metadata().contains(kGroupHeader);
}

Status Unnamed(const Drivers& drivers) {
  return InvalidArgument("the cluster has " + std::to_string(drivers.count()) +
                         " groups of coordinators, and each does this for itself: use an assentctl "
                         "that knows them, or name one in the metadata " +
                         kGroupHeader);
}

// Has a call done for whoever sends it, who gives a reason.
template <typename Call, typename Request>
grpc::ServerUnaryReactor* ForwardFor(const Drivers& drivers,
                                     const grpc::CallbackServerContext& context,
                                     grpc::ServerUnaryReactor* reactor, const Request& request,
                                     Call call) {
  if (Status reason = CheckReason(request.reason()); !reason.ok()) return Refuse(reactor, reason);
  rpc::Caller caller = rpc::CallerOf(context);
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  call.by = {.who = std::move(caller.name),
             .named = caller.named,
             .reason = request.reason(),
             .at_ms = static_cast<uint64_t>(
                 std::chrono::duration_cast<std::chrono::milliseconds>(now).count())};
  // What names a transaction is its group's.
  if constexpr (requires { call.gtrid; }) {
    Driver& driver = drivers.Of(call.gtrid);
    return Forward(driver, reactor, std::move(call));
  } else if constexpr (std::is_same_v<Call, BackupPointCall> ||
                       std::is_same_v<Call, SetGroupsCall>) {
    return Forward(drivers.first(), reactor, std::move(call));  // It does these for all.
  } else {
    return Forward(drivers, context, reactor, std::move(call));
  }
}

// The same of a request that has to be read first.
template <typename Answer, typename Request, typename Reply>
grpc::ServerUnaryReactor* ReadAndForward(const Drivers& drivers,
                                         grpc::CallbackServerContext* context,
                                         const Request& request, Reply* reply) {
  grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
  auto call = FromProto(request);
  if (!call.ok()) return Refuse(reactor, call.status());
  call->reply = Finisher<Answer>(reactor, reply);
  return ForwardFor(drivers, *context, reactor, request, *std::move(call));
}

// One change, whatever the kind.
template <typename Request, typename Proto>
grpc::ServerUnaryReactor* Change(const Drivers& drivers, const grpc::CallbackServerContext& context,
                                 grpc::ServerUnaryReactor* reactor, const Request& request,
                                 Proto* reply, MembershipChange change, bool force = false) {
  if (change.member.id == 0) {
    return Refuse(reactor, InvalidArgument("id is 0: member ids begin at 1"));
  }
  return ForwardFor(
      drivers, context, reactor, request,
      ChangeCall{std::move(change), Finisher<MembershipAnswer>(reactor, reply), force});
}

}  // namespace

grpc::ServerUnaryReactor* AdminService::GetStatus(grpc::CallbackServerContext* context,
                                                  const v1::GetStatusRequest*,
                                                  v1::GetStatusReply* reply) {
  auto* reactor = context->DefaultReactor();
  reply->set_version(std::string(Version()));
  reply->set_node(std::to_string(node_));
  reply->set_api_address(api_address_);
  TellGroups(drivers_, reply);
  tell_node_(reply);
  reply->set_uptime_ms(static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(
                                                 std::chrono::steady_clock::now() - started_)
                                                 .count()));
  return Forward(drivers_, *context, reactor, StatusCall{Finisher<StatusAnswer>(reactor, reply)});
}

grpc::ServerUnaryReactor* AdminService::Forget(grpc::CallbackServerContext* context,
                                               const v1::ForgetRequest* request,
                                               v1::ForgetReply* reply) {
  auto* reactor = context->DefaultReactor();
  Result<Gtrid> gtrid = ParseGtrid(request->gtrid());
  if (!gtrid.ok()) return Refuse(reactor, gtrid.status());
  return ForwardFor(
      drivers_, *context, reactor, *request,
      ForgetCall{std::move(*gtrid), Finisher<ForgetAnswer>(reactor, reply), request->force()});
}

grpc::ServerUnaryReactor* AdminService::EndTransaction(grpc::CallbackServerContext* context,
                                                       const v1::EndTransactionRequest* request,
                                                       v1::RollbackReply* reply) {
  auto* reactor = context->DefaultReactor();
  Result<Gtrid> gtrid = ParseGtrid(request->gtrid());
  if (!gtrid.ok()) return Refuse(reactor, gtrid.status());
  return ForwardFor(drivers_, *context, reactor, *request,
                    EndCall{*std::move(gtrid), Finisher<RollbackAnswer>(reactor, reply)});
}

grpc::ServerUnaryReactor* AdminService::Pause(grpc::CallbackServerContext* context,
                                              const v1::PauseRequest* request,
                                              v1::PauseReply* reply) {
  if (!NamesGroup(drivers_, *context)) {
    return Refuse(context->DefaultReactor(), Unnamed(drivers_));
  }
  return ReadAndForward<PauseAnswer>(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* AdminService::Resume(grpc::CallbackServerContext* context,
                                               const v1::ResumeRequest* request,
                                               v1::ResumeReply* reply) {
  if (!NamesGroup(drivers_, *context)) {
    return Refuse(context->DefaultReactor(), Unnamed(drivers_));
  }
  return ReadAndForward<PauseAnswer>(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* AdminService::DrainAgent(grpc::CallbackServerContext* context,
                                                   const v1::DrainAgentRequest* request,
                                                   v1::DrainAgentReply* reply) {
  if (!NamesGroup(drivers_, *context)) {
    return Refuse(context->DefaultReactor(), Unnamed(drivers_));
  }
  return ReadAndForward<DrainAnswer>(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* AdminService::BackupPoint(grpc::CallbackServerContext* context,
                                                    const v1::BackupPointRequest* request,
                                                    v1::BackupPointReply* reply) {
  return ReadAndForward<BackupPointAnswer>(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* AdminService::Ask(grpc::CallbackServerContext* context,
                                            const v1::AskRequest* request, v1::AskReply* reply) {
  grpc::ServerUnaryReactor* reactor = context->DefaultReactor();
  Result<AskCall> call = FromProto(*request);
  if (!call.ok()) return Refuse(reactor, call.status());
  call->reply = Finisher<AskAnswer>(reactor, reply);
  if (call->consistent) return Forward(drivers_.first(), reactor, *std::move(call));
  return Forward(drivers_, *context, reactor, *std::move(call));
}

grpc::ServerUnaryReactor* AdminService::ListActs(grpc::CallbackServerContext* context,
                                                 const v1::ListActsRequest* request,
                                                 v1::ListActsReply* reply) {
  auto* reactor = context->DefaultReactor();
  Result<ActsCall> call = FromProto(*request);
  if (!call.ok()) return Refuse(reactor, call.status());
  FinishWith(reactor, reply, &call->reply);
  return Forward(drivers_, *context, reactor, *std::move(call));
}

grpc::ServerUnaryReactor* AdminService::ListInDoubt(grpc::CallbackServerContext* context,
                                                    const v1::ListInDoubtRequest* request,
                                                    v1::ListInDoubtReply* reply) {
  auto* reactor = context->DefaultReactor();
  Result<InDoubtCall> call = FromProto(*request);
  if (!call.ok()) return Refuse(reactor, call.status());
  TellGroups(drivers_, reply);
  FinishWith(reactor, reply, &call->reply);
  if (call->gtrid) {
    Driver& driver = drivers_.Of(*call->gtrid);
    return Forward(driver, reactor, std::move(*call));
  }
  return Forward(drivers_, *context, reactor, std::move(*call));
}

grpc::ServerUnaryReactor* AdminService::ListOrphans(grpc::CallbackServerContext* context,
                                                    const v1::ListOrphansRequest*,
                                                    v1::ListOrphansReply* reply) {
  auto* reactor = context->DefaultReactor();
  TellGroups(drivers_, reply);
  return Forward(drivers_, *context, reactor, OrphansCall{Finisher<OrphansAnswer>(reactor, reply)});
}

grpc::ServerUnaryReactor* AdminService::Resolve(grpc::CallbackServerContext* context,
                                                const v1::ResolveRequest* request,
                                                v1::ResolveReply* reply) {
  return ReadAndForward<ResolveAnswer>(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* AdminService::Examine(grpc::CallbackServerContext* context,
                                                const v1::ExamineRequest* request,
                                                v1::ExamineReply* reply) {
  auto* reactor = context->DefaultReactor();
  Result<ExamineCall> call = FromProto(*request);
  if (!call.ok()) return Refuse(reactor, call.status());
  FinishWith(reactor, reply, &call->reply);
  return Forward(drivers_, *context, reactor, std::move(*call));
}

grpc::ServerUnaryReactor* AdminService::InitResource(grpc::CallbackServerContext* context,
                                                     const v1::InitResourceRequest* request,
                                                     v1::ExamineReply* reply) {
  return ReadAndForward<ExamineAnswer>(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* AdminService::ListResources(grpc::CallbackServerContext* context,
                                                      const v1::ListResourcesRequest*,
                                                      v1::ListResourcesReply* reply) {
  auto* reactor = context->DefaultReactor();
  return Forward(drivers_, *context, reactor,
                 ResourcesCall{Finisher<ResourcesAnswer>(reactor, reply)});
}

grpc::ServerUnaryReactor* AdminService::RemoveResource(grpc::CallbackServerContext* context,
                                                       const v1::RemoveResourceRequest* request,
                                                       v1::RemoveResourceReply* reply) {
  if (!NamesGroup(drivers_, *context)) {
    return Refuse(context->DefaultReactor(), Unnamed(drivers_));
  }
  return ReadAndForward<CatalogAnswer>(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* AdminService::ConfirmResources(grpc::CallbackServerContext* context,
                                                         const v1::ConfirmResourcesRequest* request,
                                                         v1::ConfirmResourcesReply* reply) {
  if (!NamesGroup(drivers_, *context)) {
    return Refuse(context->DefaultReactor(), Unnamed(drivers_));
  }
  return ReadAndForward<CatalogAnswer>(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* AdminService::ListMembers(grpc::CallbackServerContext* context,
                                                    const v1::ListMembersRequest*,
                                                    v1::ListMembersReply* reply) {
  auto* reactor = context->DefaultReactor();
  reply->set_node(node_);
  TellGroups(drivers_, reply);
  return Forward(drivers_, *context, reactor,
                 MembersCall{Finisher<txlog::GroupProgress>(reactor, reply)});
}

grpc::ServerUnaryReactor* AdminService::AddMember(grpc::CallbackServerContext* context,
                                                  const v1::AddMemberRequest* request,
                                                  v1::AddMemberReply* reply) {
  auto* reactor = context->DefaultReactor();
  for (const auto& [field, address] : {std::pair("peer_address", &request->peer_address()),
                                       std::pair("address", &request->address())}) {
    if (Status s = net::CheckDialAddress(field, *address); !s.ok()) return Refuse(reactor, s);
  }
  return Change(drivers_, *context, reactor, *request, reply,
                {.kind = MembershipChange::Kind::kAddLearner,
                 .member = {.id = request->id(),
                            .peer_address = request->peer_address(),
                            .address = request->address(),
                            .voter = false}});
}

grpc::ServerUnaryReactor* AdminService::PromoteMember(grpc::CallbackServerContext* context,
                                                      const v1::PromoteMemberRequest* request,
                                                      v1::PromoteMemberReply* reply) {
  return Change(drivers_, *context, context->DefaultReactor(), *request, reply,
                {.kind = MembershipChange::Kind::kPromote, .member = {.id = request->id()}});
}

grpc::ServerUnaryReactor* AdminService::RemoveMember(grpc::CallbackServerContext* context,
                                                     const v1::RemoveMemberRequest* request,
                                                     v1::RemoveMemberReply* reply) {
  return Change(drivers_, *context, context->DefaultReactor(), *request, reply,
                {.kind = MembershipChange::Kind::kRemove, .member = {.id = request->id()}},
                request->force());
}

grpc::ServerUnaryReactor* AdminService::TransferLeadership(
    grpc::CallbackServerContext* context, const v1::TransferLeadershipRequest* request,
    v1::TransferLeadershipReply* reply) {
  auto* reactor = context->DefaultReactor();
  if (request->drain_ms() > static_cast<uint64_t>(kDrainMax.count())) {
    return Refuse(reactor, InvalidArgument("drain_ms " + std::to_string(request->drain_ms()) +
                                           " is more than " + std::to_string(kDrainMax.count()) +
                                           ": ask for less"));
  }
  const std::chrono::milliseconds drain(request->drain_ms());
  return ForwardFor(drivers_, *context, reactor, *request,
                    TransferCall{.to = request->to(),
                                 .drain = drain.count() == 0 ? kDrain : drain,
                                 .reply = Finisher<MembershipAnswer>(reactor, reply)});
}

grpc::ServerUnaryReactor* AdminService::SetGroups(grpc::CallbackServerContext* context,
                                                  const v1::SetGroupsRequest* request,
                                                  v1::SetGroupsReply* reply) {
  auto* reactor = context->DefaultReactor();
  if (request->count() == 0 || request->count() > Drivers::kGroupsMax) {
    return Refuse(reactor, InvalidArgument("count is " + std::to_string(request->count()) +
                                           ": give 1 to " + std::to_string(Drivers::kGroupsMax)));
  }
  return ForwardFor(
      drivers_, *context, reactor, *request,
      SetGroupsCall{.count = request->count(), .reply = Finisher<SetGroupsAnswer>(reactor, reply)});
}

grpc::ServerWriteReactor<v1::BackupChunk>* AdminService::Backup(
    grpc::CallbackServerContext* context, const v1::BackupRequest*) {
  const Result<Driver*> driver = AskedFor(drivers_, *context);
  if (!driver.ok()) return BackupStream::Refuse({driver.status()});
  if (!NamesGroup(drivers_, *context)) return BackupStream::Refuse({Unnamed(drivers_)});
  return BackupStream::Start(*context, **driver, backups_);
}

grpc::ServerUnaryReactor* AdminService::GetMetrics(grpc::CallbackServerContext* context,
                                                   const v1::GetMetricsRequest*,
                                                   v1::GetMetricsReply* reply) {
  auto* reactor = context->DefaultReactor();
  reply->set_text(metrics_());
  reactor->Finish(grpc::Status::OK);
  return reactor;
}

}  // namespace assent::coordinator
