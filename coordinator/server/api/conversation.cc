#include "coordinator/server/api/conversation.h"

#include <algorithm>
#include <iterator>
#include <type_traits>

#include "base/rpc/stack_arena.h"

namespace assent::coordinator {

void Conversation::Introduce(uint64_t client) {
  if (client == 0 || connection_ != 0 || !PermitFor("Attend").AlsoAllows(*identity_)) return;
  connection_ = entry_.drivers().first().NextConnection();
  entry_.drivers().NoteConnected(connection_, client);
}

void Conversation::Leave() {
  if (lock_caller_ != 0)
    entry_.drivers().first().Post(LockCallerGone{std::exchange(lock_caller_, 0)});
  if (connection_ != 0) entry_.drivers().NoteDisconnected(std::exchange(connection_, 0));
}

void Conversation::Read(const v1::ClientCall& call) {
  switch (call.call_case()) {
    case v1::ClientCall::kBegin:
      return Read(call.id(), call.begin(), &v1::ClientAnswer::mutable_begin);
    case v1::ClientCall::kCommit:
      return Read(call.id(), call.commit(), &v1::ClientAnswer::mutable_commit);
    case v1::ClientCall::kRollback:
      return Read(call.id(), call.rollback(), &v1::ClientAnswer::mutable_rollback);
    case v1::ClientCall::kGet:
      return Read(call.id(), call.get(), &v1::ClientAnswer::mutable_get);
    case v1::ClientCall::kReportFinished:
      return Read(call.id(), call.report_finished(), &v1::ClientAnswer::mutable_report_finished);
    case v1::ClientCall::kStartJoin:
      return Read(call.id(), call.start_join(), &v1::ClientAnswer::mutable_start_join);
    case v1::ClientCall::kFinishJoin:
      return Read(call.id(), call.finish_join(), &v1::ClientAnswer::mutable_finish_join);
    case v1::ClientCall::kAwaitJoin:
      return Read(call.id(), call.await_join(), &v1::ClientAnswer::mutable_await_join);
    case v1::ClientCall::kAddBranch:
      return Read(call.id(), call.add_branch(), &v1::ClientAnswer::mutable_add_branch);
    case v1::ClientCall::kAcquireLock:
      return Read(call.id(), call.acquire_lock(), &v1::ClientAnswer::mutable_acquire_lock);
    case v1::ClientCall::kReleaseLock:
      return Read(call.id(), call.release_lock(), &v1::ClientAnswer::mutable_release_lock);
    case v1::ClientCall::kRenewLease:
      return Read(call.id(), call.renew_lease(), &v1::ClientAnswer::mutable_renew_lease);
    case v1::ClientCall::CALL_NOT_SET:
      break;
  }
  Refuse(call.id(), RefusedCalls::Count(
                        {Unimplemented("this coordinator does not know the call: upgrade it")}));
}

uint64_t Conversation::WatchCancellation() {
  if (lock_caller_ == 0) lock_caller_ = entry_.drivers().first().NextConnection();
  return lock_caller_;
}

template <typename Request, typename Proto>
void Conversation::Read(uint64_t id, const Request& request, Proto* (v1::ClientAnswer::*field)()) {
  auto admitted = entry_.Admit(*this, request);
  if (!admitted.ok()) return Refuse(id, {admitted.status()});
  Driver& driver = admitted->driver;
  auto respond = [=, self = shared_from_this(), &driver]<typename T>(const T& result) {
    if constexpr (std::is_same_v<T, Refusal>) {
      self->Refuse(id, result);
    } else {
      rpc::StackArena arena;
      auto& answer = arena.Make<v1::ClientAnswer>();
      answer.set_id(id);
      self->entry_.Encode(result, (answer.*field)());
      self->Gather(answer);
    }
    self->FlushAfterBatch(driver);
  };
  EntryPoint::OnAnswer(&admitted->call.reply, std::move(respond));
  auto batch = std::ranges::find(batches_, &driver, &Batch::driver);
  if (batch == batches_.end()) {
    batches_.push_back({.driver = &driver, .events = {}, .ids = {}});
    batch = std::prev(batches_.end());
  }
  batch->events.emplace_back(std::move(admitted->call));
  batch->ids.push_back(id);
}

void Conversation::Post() {
  for (Batch& batch : batches_) {
    const size_t taken = batch.driver->TryPostAll(std::move(batch.events));
    for (size_t i = taken; i < batch.ids.size(); ++i)
      Refuse(batch.ids[i], EntryPoint::NotQueued(*batch.driver));
  }
  batches_.clear();
}

void Conversation::FlushAfterBatch(Driver& driver) {
  if (flush_due_.exchange(true)) return;
  driver.AfterBatch([self = shared_from_this()] {
    self->flush_due_.exchange(false);
    self->Flush();
  });
}

void Conversation::Refuse(uint64_t id, const Refusal& why) {
  v1::ClientAnswer answer;
  answer.set_id(id);
  v1::CallError& error = *answer.mutable_error();
  error.set_code(static_cast<uint32_t>(why.status.code()));
  error.set_message(why.status.message());
  *error.mutable_detail() = DetailOf(why);
  Gather(answer);
}

}  // namespace assent::coordinator
