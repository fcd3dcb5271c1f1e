#include "coordinator/server/api/transaction_service.h"

#include <type_traits>
#include <utility>
#include <variant>

#include "base/clock.h"
#include "base/rpc/caller.h"
#include "base/rpc/traceparent.h"
#include "coordinator/core/trace_context.h"
#include "coordinator/server/api/attend_stream.h"
#include "coordinator/server/api/call.h"

namespace assent::coordinator {
namespace {

template <typename Request, typename Proto>
grpc::ServerUnaryReactor* Serve(Drivers& drivers, grpc::CallbackServerContext* context,
                                const Request& request, Proto* reply) {
  auto* reactor = context->DefaultReactor();
  auto call = FromProto(request);
  if (!call.ok()) return Refuse(reactor, call.status());
  NoteClient(*call, [&] { return rpc::ClientOf(*context); });
  Driver& driver = Route(drivers, *call);
  FinishWith(reactor, reply, &call->reply);
  if constexpr (std::is_same_v<Request, v1::CommitRequest>) {
    call->reply = [groups = drivers.count(),
                   finish = std::move(call->reply)](Answer<CommitAnswer> answer) {
      auto* told = std::get_if<CommitAnswer>(&answer);
      if (told != nullptr && told->next) told->next->groups = groups;
      finish(std::move(answer));
    };
  }
  return Forward(driver, reactor, std::move(*call));
}

// The same for what asks a whole group.
template <typename Request, typename Proto>
grpc::ServerUnaryReactor* ServeGroup(const Drivers& drivers, grpc::CallbackServerContext* context,
                                     const Request& request, Proto* reply) {
  auto* reactor = context->DefaultReactor();
  auto call = FromProto(request);
  if (!call.ok()) return Refuse(reactor, call.status());
  if (drivers.count() > 1) reply->set_groups(drivers.count());
  FinishWith(reactor, reply, &call->reply);
  return Forward(drivers, *context, reactor, std::move(*call));
}

}  // namespace

grpc::ServerUnaryReactor* TransactionService::Begin(grpc::CallbackServerContext* context,
                                                    const v1::BeginRequest* request,
                                                    v1::BeginReply* reply) {
  auto* reactor = context->DefaultReactor();
  auto call = FromProto(*request);
  if (!call.ok()) return Refuse(reactor, call.status());
  call->came = SystemClock().Now();
  call->from = rpc::ClientOf(*context);
  call->caller = ParseTraceparent(rpc::TraceparentIn(context->client_metadata()));
  Driver& driver = Route(drivers_, *call);
  call->reply = [context, groups = drivers_.count(),
                 finish = Finisher<BeginAnswer>(reactor, reply)](Answer<BeginAnswer> answer) {
    auto* begun = std::get_if<BeginAnswer>(&answer);
    if (begun != nullptr) begun->groups = groups;
    if (begun != nullptr && begun->trace) {
      context->AddInitialMetadata(rpc::kTraceparentKey, TraceparentOf(*begun->trace));
    }
    finish(std::move(answer));
  };
  return Forward(driver, reactor, std::move(*call));
}

grpc::ServerUnaryReactor* TransactionService::Commit(grpc::CallbackServerContext* context,
                                                     const v1::CommitRequest* request,
                                                     v1::CommitReply* reply) {
  return Serve(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* TransactionService::Rollback(grpc::CallbackServerContext* context,
                                                       const v1::RollbackRequest* request,
                                                       v1::RollbackReply* reply) {
  return Serve(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* TransactionService::StartJoin(grpc::CallbackServerContext* context,
                                                        const v1::StartJoinRequest* request,
                                                        v1::StartJoinReply* reply) {
  return Serve(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* TransactionService::FinishJoin(grpc::CallbackServerContext* context,
                                                         const v1::FinishJoinRequest* request,
                                                         v1::FinishJoinReply* reply) {
  return Serve(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* TransactionService::Get(grpc::CallbackServerContext* context,
                                                  const v1::GetRequest* request,
                                                  v1::GetReply* reply) {
  return Serve(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* TransactionService::ReportFinished(
    grpc::CallbackServerContext* context, const v1::ReportFinishedRequest* request,
    v1::ReportFinishedReply* reply) {
  return Serve(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* TransactionService::List(grpc::CallbackServerContext* context,
                                                   const v1::ListRequest* request,
                                                   v1::ListReply* reply) {
  return ServeGroup(drivers_, context, *request, reply);
}

grpc::ServerUnaryReactor* TransactionService::ListPast(grpc::CallbackServerContext* context,
                                                       const v1::ListPastRequest* request,
                                                       v1::ListPastReply* reply) {
  return ServeGroup(drivers_, context, *request, reply);
}

// Converse receives its messages encoded, so that their lists are counted before they are decoded.
TransactionService::TransactionService(Drivers& drivers) : drivers_(drivers) {
  const auto* service = v1::ClientCalls::descriptor()->file()->service(0);
  MarkMethodRawCallback(
      service->FindMethodByName("Converse")->index(),
      new grpc::internal::CallbackBidiHandler<grpc::ByteBuffer, v1::ClientAnswers>(
          [this](grpc::CallbackServerContext* context) { return OpenStream(context); }));
}

ClientStream* TransactionService::OpenStream(grpc::CallbackServerContext* context) {
  auto stream = ClientStream::Make(drivers_, rpc::ClientOf(*context),
                                   [this](const std::shared_ptr<ClientStream>& gone) {
                                     MutexLock lock(mutex_);
                                     streams_.erase(gone);
                                   });
  bool closed = false;
  {
    MutexLock lock(mutex_);
    streams_.insert(stream);
    closed = closed_;
  }
  stream->Start();
  if (closed) stream->Close();
  return stream.get();
}

grpc::ServerWriteReactor<v1::AttendReply>* TransactionService::Attend(
    grpc::CallbackServerContext*, const v1::AttendRequest* request) {
  return AttendStream::Start(drivers_, *request);
}

void TransactionService::CloseStreams() {
  std::set<std::shared_ptr<ClientStream>> streams;
  {
    MutexLock lock(mutex_);
    closed_ = true;
    streams = streams_;
  }
  for (const auto& stream : streams) stream->Close();
}

}  // namespace assent::coordinator
