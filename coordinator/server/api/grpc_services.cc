#include "coordinator/server/api/grpc_services.h"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "assent/v1/admin_service.grpc.pb.h"
#include "assent/v1/batch_service.grpc.pb.h"
#include "assent/v1/lock_service.grpc.pb.h"
#include "assent/v1/transaction_service.grpc.pb.h"
#include "base/check.h"
#include "base/rpc/traceparent.h"
#include "coordinator/server/api/attend_stream.h"

namespace assent::coordinator {
namespace {

using GrpcContext = grpc::CallbackServerContext;

// Reports a cancelled call to the driver, which then finishes it. Deletes itself.
class LockWaitReactor final : public grpc::ServerUnaryReactor {
 public:
  LockWaitReactor(Driver& driver, uint64_t caller) : driver_(driver), caller_(caller) {}

 private:
  // gRPC calls this only after the method has returned, so the event follows the call.
  void OnCancel() override { driver_.Post(LockCallerGone{caller_}); }
  void OnDone() override { delete this; }

  Driver& driver_;
  const uint64_t caller_;
};

class GrpcCaller final : public Caller {
 public:
  GrpcCaller(GrpcContext& context, const EntryPoint& entry)
      : context_(context), first_(entry.drivers().first()), guard_(entry.guard()) {}

  std::string Client() const override { return rpc::ClientOf(context_); }
  access::IdentityPtr Authenticated() const override {
    return rpc::IdentityOf(context_, guard_.connections());
  }
  rpc::Caller Identity() const override { return rpc::CallerOf(context_); }
  std::optional<std::string> Group() const override {
    const auto named = context_.client_metadata().find(kGroupHeader);
    if (named == context_.client_metadata().end()) return std::nullopt;
    return std::string(named->second.data(), named->second.size());
  }
  std::string Traceparent() const override {
    return rpc::TraceparentIn(context_.client_metadata());
  }
  uint64_t WatchCancellation() override { return watched_ = first_.NextConnection(); }

  grpc::ServerUnaryReactor* MakeReactor() const {
    return watched_ == 0 ? context_.DefaultReactor() : new LockWaitReactor(first_, watched_);
  }

 private:
  GrpcContext& context_;
  Driver& first_;
  access::Guard& guard_;
  uint64_t watched_ = 0;
};

template <typename Request, typename Proto>
grpc::ServerUnaryReactor* ServeUnary(const EntryPoint& entry, GrpcContext* context,
                                     const Request& request, Proto* reply) {
  GrpcCaller caller(*context, entry);
  auto admitted = entry.Admit(caller, request);
  grpc::ServerUnaryReactor* reactor = caller.MakeReactor();
  const auto respond = [=, &entry]<typename T>(const T& answer) {
    if constexpr (std::is_same_v<T, BeginAnswer>) {
      if (answer.trace)
        context->AddInitialMetadata(rpc::kTraceparentKey, TraceparentOf(*answer.trace));
    }
    if constexpr (std::is_same_v<T, Refusal>) {
      reactor->Finish(ToGrpc(answer));
    } else {
      entry.Encode(answer, reply);
      reactor->Finish(grpc::Status::OK);
    }
  };
  if (!admitted.ok()) {
    // A node that is still starting sends the caller on to another.
    const bool starting = admitted.status().code() == Code::kUnavailable;
    respond(Refusal{admitted.status(), starting ? Reason::kNotLeader : Reason::kNone});
  } else if constexpr (std::is_same_v<Request, v1::GetMetricsRequest>) {
    respond(admitted->call);
  } else {
    EntryPoint::OnAnswer(&admitted->call.reply, respond);
    Driver& driver = admitted->driver;
    if (!driver.TryPost(std::move(admitted->call))) respond(EntryPoint::NotQueued(driver));
  }
  return reactor;
}

// Replaces the generated handlers of a service, with the classes that generated code uses.
template <typename Api>
class Methods final : public Api::CallbackService {
 public:
  explicit Methods(const EntryPoint& entry) : entry_(entry) {}

  // The methods of the stub only supply the types.
  template <typename... Method>
  void AddUnary(Method... methods) {
    (AddOne(methods), ...);
  }

  template <typename Request, typename Proto, typename Start>
  void AddStream(Start start) {
    using Reactor = grpc::ServerWriteReactor<Proto>;
    struct Refused final : Reactor {
      explicit Refused(const Status& why) { this->Finish(rpc::ToGrpc(why)); }
      void OnDone() override { delete this; }
    };
    Add<Request>(new grpc::internal::CallbackServerStreamingHandler<Request, Proto>(
        [this, start](GrpcContext* context, const Request* request) -> Reactor* {
          GrpcCaller caller(*context, entry_);
          const auto admitted = entry_.Admit(caller, *request);
          return admitted.ok() ? start(*context, *admitted) : new Refused(admitted.status());
        }));
  }

  template <typename Request>
  void Add(grpc::internal::MethodHandler* handler) {
    for (int i = 0; i < service_.method_count(); ++i) {
      if (service_.method(i)->input_type() != Request::descriptor()) continue;
      added_.insert(i);
      return this->MarkMethodCallback(i, handler);
    }
  }

  grpc::Service* Complete(rpc::CheckedServices& checked) {
    ASSENT_CHECK(std::ssize(added_) == service_.method_count());
    return checked.Wrap<Api>(*this);
  }

 private:
  template <typename Request, typename Proto>
  void AddOne(grpc::Status (Api::Stub::*)(grpc::ClientContext*, const Request&, Proto*)) {
    Add<Request>(new grpc::internal::CallbackUnaryHandler<Request, Proto>(
        [this](GrpcContext* context, const Request* request, Proto* reply) {
          return ServeUnary(entry_, context, *request, reply);
        }));
  }

  const EntryPoint& entry_;
  const google::protobuf::ServiceDescriptor& service_ =
      *google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(
          Api::service_full_name());
  std::set<int> added_;
};

}  // namespace

void GrpcServices::Register(grpc::ServerBuilder& builder, rpc::CheckedServices& checked) {
  using Tx = v1::TransactionService::Stub;
  const auto transactions = std::make_shared<Methods<v1::TransactionService>>(entry_);
  transactions->AddUnary(&Tx::Begin, &Tx::Commit, &Tx::Rollback, &Tx::StartJoin, &Tx::FinishJoin,
                         &Tx::AwaitJoin, &Tx::AddBranch, &Tx::Get, &Tx::ReportFinished, &Tx::List,
                         &Tx::ListPast);
  transactions->AddStream<v1::AttendRequest, v1::AttendReply>(
      [this](GrpcContext&, const Admitted<ClientConnected>& admitted) {
        return AttendStream::Start(entry_.drivers(), admitted.driver, admitted.call.client);
      });
  // Converse receives its messages encoded, so that their lists are counted before decoding.
  transactions->Add<v1::ClientCalls>(
      new grpc::internal::CallbackBidiHandler<grpc::ByteBuffer, v1::ClientAnswers>(
          std::bind_front(&GrpcServices::OpenStream, this)));
  builder.RegisterService(transactions->Complete(checked));

  const auto batches = std::make_shared<Methods<v1::BatchService>>(entry_);
  batches->AddUnary(&v1::BatchService::Stub::Batch);
  builder.RegisterService(batches->Complete(checked));

  using Lock = v1::LockService::Stub;
  const auto locks = std::make_shared<Methods<v1::LockService>>(entry_);
  locks->AddUnary(&Lock::AcquireLock, &Lock::ReleaseLock, &Lock::RenewLease, &Lock::CheckLock,
                  &Lock::WatchLock, &Lock::ListLocks);
  builder.RegisterService(locks->Complete(checked));

  using Admin = v1::AdminService::Stub;
  const auto admin = std::make_shared<Methods<v1::AdminService>>(entry_);
  admin->AddUnary(&Admin::GetStatus, &Admin::GetMetrics, &Admin::ListActs, &Admin::Ask,
                  &Admin::BackupPoint, &Admin::GetPolicy, &Admin::ApplyPolicy);
  admin->AddUnary(&Admin::Forget, &Admin::EndTransaction, &Admin::ListInDoubt, &Admin::ListOrphans,
                  &Admin::Resolve);
  admin->AddUnary(&Admin::Pause, &Admin::Resume, &Admin::DrainAgent, &Admin::Examine,
                  &Admin::InitResource, &Admin::ListResources, &Admin::RemoveResource,
                  &Admin::ConfirmResources, &Admin::AcceptResource, &Admin::ListTorn,
                  &Admin::ClearResource, &Admin::ListOutbox, &Admin::ManageOutbox);
  admin->AddUnary(&Admin::ListMembers, &Admin::AddMember, &Admin::PromoteMember,
                  &Admin::RemoveMember, &Admin::TransferLeadership, &Admin::SetGroups);
  admin->AddStream<v1::BackupRequest, v1::BackupChunk>(
      [this](GrpcContext& context, const Admitted<BackupCall>& admitted) {
        return BackupStream::Start(context, admitted.driver, backups_, admitted.call.by);
      });
  builder.RegisterService(admin->Complete(checked));
  services_ = {transactions, batches, locks, admin};
}

ClientStream* GrpcServices::OpenStream(grpc::CallbackServerContext* context) {
  auto stream = ClientStream::Make(entry_, rpc::ClientOf(*context),
                                   rpc::IdentityOf(*context, entry_.guard().connections()),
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

void GrpcServices::CloseStreams() {
  std::set<std::shared_ptr<ClientStream>> streams;
  {
    MutexLock lock(mutex_);
    closed_ = true;
    streams = streams_;
  }
  for (const auto& stream : streams) stream->Close();
}

}  // namespace assent::coordinator
