#include "coordinator/server/api/conversation.h"

#include <algorithm>
#include <iterator>
#include <type_traits>
#include <variant>

#include "base/rpc/stack_arena.h"
#include "coordinator/server/api/call.h"
#include "coordinator/server/locks/calls.h"
#include "coordinator/server/transactions/calls.h"

namespace assent::coordinator {
namespace {

// Where the answer to each call goes.
v1::BeginReply* PlaceOf(const BeginAnswer&, v1::ClientAnswer* in) { return in->mutable_begin(); }
v1::CommitReply* PlaceOf(const CommitAnswer&, v1::ClientAnswer* in) { return in->mutable_commit(); }
v1::RollbackReply* PlaceOf(const RollbackAnswer&, v1::ClientAnswer* in) {
  return in->mutable_rollback();
}
v1::GetReply* PlaceOf(const TransactionView&, v1::ClientAnswer* in) { return in->mutable_get(); }
v1::ReportFinishedReply* PlaceOf(const ReportAnswer&, v1::ClientAnswer* in) {
  return in->mutable_report_finished();
}
v1::StartJoinReply* PlaceOf(const StartJoinAnswer&, v1::ClientAnswer* in) {
  return in->mutable_start_join();
}
v1::FinishJoinReply* PlaceOf(const FinishJoinAnswer&, v1::ClientAnswer* in) {
  return in->mutable_finish_join();
}
v1::AcquireLockReply* PlaceOf(const AcquireLockAnswer&, v1::ClientAnswer* in) {
  return in->mutable_acquire_lock();
}
v1::ReleaseLockReply* PlaceOf(const ReleaseLockAnswer&, v1::ClientAnswer* in) {
  return in->mutable_release_lock();
}
v1::RenewLeaseReply* PlaceOf(const RenewLeaseAnswer&, v1::ClientAnswer* in) {
  return in->mutable_renew_lease();
}

}  // namespace

void Conversation::Introduce(uint64_t client) {
  if (client == 0 || connection_ != 0) return;
  connection_ = drivers_.first().NextConnection();
  drivers_.Came(connection_, client);
}

void Conversation::Leave() {
  if (lock_caller_ != 0) drivers_.first().Post(LockCallerGone{std::exchange(lock_caller_, 0)});
  if (connection_ != 0) drivers_.Went(std::exchange(connection_, 0));
}

void Conversation::Read(const v1::ClientCall& call) {
  switch (call.call_case()) {
    case v1::ClientCall::kBegin:
      return Read(call.id(), call.begin());
    case v1::ClientCall::kCommit:
      return Read(call.id(), call.commit());
    case v1::ClientCall::kRollback:
      return Read(call.id(), call.rollback());
    case v1::ClientCall::kGet:
      return Read(call.id(), call.get());
    case v1::ClientCall::kReportFinished:
      return Read(call.id(), call.report_finished());
    case v1::ClientCall::kStartJoin:
      return Read(call.id(), call.start_join());
    case v1::ClientCall::kFinishJoin:
      return Read(call.id(), call.finish_join());
    case v1::ClientCall::kAcquireLock:
      return Read(call.id(), call.acquire_lock());
    case v1::ClientCall::kReleaseLock:
      return Read(call.id(), call.release_lock());
    case v1::ClientCall::kRenewLease:
      return Read(call.id(), call.renew_lease());
    case v1::ClientCall::CALL_NOT_SET:
      break;
  }
  Refuse(call.id(),
         {Status(Code::kUnimplemented,
                 "this coordinator does not know the call: upgrade it, or make another")});
}

template <typename Request>
void Conversation::Read(uint64_t id, const Request& request) {
  auto call = FromProto(request);
  if (!call.ok()) return Refuse(id, {call.status()});
  Driver& driver = Route(drivers_, *call);
  const auto answer_to = [&]<typename T>(Reply<T>* reply) { *reply = AnswerTo<T>(id, driver); };
  answer_to(&call->reply);
  NoteClient(*call, [this] { return client_; });
  if constexpr (std::is_same_v<Request, v1::BeginRequest>) call->came = SystemClock().Now();
  if constexpr (std::is_same_v<Request, v1::AcquireLockRequest>) {
    if (lock_caller_ == 0) lock_caller_ = driver.NextConnection();
    call->caller = lock_caller_;
  }
  auto batch = std::ranges::find(batches_, &driver, &Batch::driver);
  if (batch == batches_.end()) {
    batches_.push_back({.driver = &driver, .events = {}, .ids = {}});
    batch = std::prev(batches_.end());
  }
  batch->events.emplace_back(*std::move(call));
  batch->ids.push_back(id);
}

void Conversation::Post() {
  for (Batch& batch : batches_) {
    const size_t taken = batch.driver->TryPostAll(std::move(batch.events));
    for (size_t i = taken; i < batch.ids.size(); ++i) Refuse(batch.ids[i], NotTaken(*batch.driver));
  }
  batches_.clear();
}

template <typename T>
Reply<T> Conversation::AnswerTo(uint64_t id, Driver& driver) {
  return [self = shared_from_this(), id, &driver](Answer<T> answer) {
    rpc::StackArena arena;
    auto& said = arena.Make<v1::ClientAnswer>();
    said.set_id(id);
    if (const auto* refusal = std::get_if<Refusal>(&answer)) {
      Fill(*refusal, said.mutable_error());
    } else {
      T& told = std::get<T>(answer);
      if constexpr (std::is_same_v<T, BeginAnswer>) told.groups = self->drivers_.count();
      if constexpr (std::is_same_v<T, CommitAnswer>) {
        if (told.next) told.next->groups = self->drivers_.count();
      }
      Fill(told, PlaceOf(told, &said));
    }
    self->Gather(said);
    if (self->flush_due_.exchange(true)) return;
    driver.AfterBatch([self] {
      self->flush_due_.exchange(false);
      self->Flush();
    });
  };
}

void Conversation::Refuse(uint64_t id, const Refusal& why) {
  v1::ClientAnswer answer;
  answer.set_id(id);
  Fill(why, answer.mutable_error());
  Gather(answer);
}

}  // namespace assent::coordinator
