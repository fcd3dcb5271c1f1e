#include "client/internal/transaction/join_calls.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <string_view>

#include "base/random.h"
#include "client/internal/transport/work_failure.h"
#include "client/internal/values/convert.h"
#include "client/internal/values/text_check.h"

namespace assent::client::internal {
namespace {

constexpr size_t kJoinResultBytesMax = 1 << 20;
constexpr size_t kJoinLabelBytesMax = 128;
constexpr size_t kJoinMessageBytesMax = 1024;

// Protobuf rejects a string that is not UTF-8, and a driver's message may have any encoding.
std::string AsciiPrefix(std::string_view text, size_t bytes) {
  std::string ascii(text.substr(0, bytes));
  std::ranges::replace_if(
      ascii, [](unsigned char c) { return c > 127; }, '?');
  return ascii;
}

Status TooOldToPark() {
  return Unimplemented("the leader is too old to resume sessions: upgrade the coordinators");
}

void WarnOfOldLeader() {
  static std::atomic<bool> warned = false;
  if (warned.exchange(true)) return;
  std::fputs(
      "libassent: the coordinator does not track joins, so a caller can commit part of this "
      "service's work; upgrade the coordinators\n",
      stderr);
}

template <typename Request, typename Reply>
Failure CallLeader(Coordinators& coordinators, const char* verb,
                   Coordinators::Method<Request, Reply> method, const Request& request,
                   Reply* reply, MonotonicTime give_up_at) {
  const Coordinators::Patience patience{give_up_at, IsPassing};
  const auto call = [&] {
    return coordinators.Call<Request, Reply>(verb, method, request, reply, patience,
                                             [](const Reply&) { return true; });
  };
  Failure failure = call();
  if (failure.status.code() != Code::kUnimplemented) return failure;
  // An old follower does not redirect a call that it does not know, but it redirects Get.
  v1::GetRequest get;
  get.set_gtrid(request.gtrid());
  v1::GetReply ignored;
  failure = coordinators.Call<v1::GetRequest, v1::GetReply>(
      "Get", &Coordinators::Stub::Get, get, &ignored, patience,
      [](const v1::GetReply&) { return true; });
  return failure.status.ok() ? call() : failure;
}

}  // namespace

JoinCalls::JoinCalls(Coordinators& coordinators, const TransactionContext& context,
                     const JoinOptions& options, bool open_ended, const std::string& parking_id)
    : coordinators_(coordinators), retry_for_(options.retry_for) {
  start_.set_gtrid(context.gtrid());
  start_.set_token(context.token());
  start_.set_join_id(RandomUuid());
  start_.set_key(options.key);
  start_.set_fingerprint(options.fingerprint);
  start_.set_label(options.label.empty()
                       ? AsciiPrefix(program_invocation_short_name, kJoinLabelBytesMax)
                       : options.label);
  if (open_ended) start_.set_open_ended_client(coordinators.client());
  start_.set_service(coordinators.options().service);
  start_.set_call_id(options.call_id);
  start_.mutable_resources()->Assign(options.resources.begin(), options.resources.end());
  if (parking_id.empty()) return;
  // Requests are not passed between processes, so each client is a server of its own.
  v1::Parking& parking = *start_.mutable_parking();
  parking.set_id(parking_id);
  parking.set_server(std::to_string(coordinators.client()));
  parking.set_process(std::to_string(getpid()));
}

std::unique_ptr<JoinCalls> JoinCalls::OfParking(Coordinators& coordinators,
                                                const TransactionContext& context,
                                                const std::string& parking_id) {
  auto calls = std::make_unique<JoinCalls>(coordinators, context, JoinOptions{}, false);
  calls->start_.set_join_id(parking_id);
  calls->is_parking_ = true;
  calls->state_ = State::kRegistered;
  return calls;
}

JoinCalls::~JoinCalls() {
  if (open_ended() && state_ == State::kRegistered) coordinators_.open().Ended();
}

Result<v1::StartJoinReply> JoinCalls::Start() {
  MutexLock lock(mutex_);
  v1::StartJoinReply reply;
  if (started()) return reply;
  Status text = CheckUtf8({{"gtrid", start_.gtrid()},
                           {"key", start_.key()},
                           {"label", start_.label()},
                           {"fingerprint", start_.fingerprint()}});
  for (const std::string& resource : start_.resources()) {
    if (text.ok()) text = CheckUtf8({{"resource", resource}});
  }
  if (!text.ok()) return text;
  if (is_collected() && !IsHeaderId(start_.call_id())) {
    return InvalidArgument("call_id is '" + AsciiPrefix(start_.call_id(), kJoinLabelBytesMax) +
                           "': pass the header Assent-Call unchanged");
  }
  ClientClock& clock = coordinators_.clock();
  const MonotonicTime give_up_at = clock.Now() + retry_for_;
  for (Backoff backoff;;) {
    // With only the rest of the wait for a key, the last call could time out and still register.
    const Failure failure = CallLeader(coordinators_, "StartJoin", &Coordinators::Stub::StartJoin,
                                       start_, &reply, clock.Now() + retry_for_);
    if (failure.status.ok()) break;
    if (failure.status.code() == Code::kUnimplemented) {
      if (start_.has_parking()) return TooOldToPark();
      if (!start_.key().empty()) {
        return Unimplemented("the leader is too old for the join key '" + start_.key() +
                             "': upgrade the coordinators");
      }
      WarnOfOldLeader();
      state_ = State::kUntracked;
      return reply;
    }
    const milliseconds pause = backoff.Next(failure.retry_delay);
    if (failure.status.code() != Code::kAlreadyExists || clock.Now() + pause >= give_up_at)
      return failure.status;
    clock.Sleep(pause);
  }
  state_ = State::kRegistered;
  resumable_ = reply.resumable();
  if (start_.has_parking() && !resumable_) {
    (void)Fail({.status = TooOldToPark()}, retry_for_);
    return TooOldToPark();
  }
  if (reply.already_finished()) {
    receipt_ = FormatReceipt(start_.call_id(), {reply.first_join_id(), false, reply.effects()});
  }
  if (open_ended()) coordinators_.NoteBegun();  // Keeps the connection to the leader open.
  return reply;
}

v1::FinishJoinRequest JoinCalls::NewFinish() const {
  v1::FinishJoinRequest request;
  request.set_gtrid(start_.gtrid());
  request.set_token(start_.token());
  request.set_join_id(start_.join_id());
  return request;
}

v1::FinishJoinRequest JoinCalls::NewSuccess(const std::string& result, CallAccount& calls) const {
  v1::FinishJoinRequest request = NewFinish();
  calls.AddTo(&request);
  if (result.size() > kJoinResultBytesMax) {
    request.set_result_dropped(true);
  } else if (!start_.key().empty()) {
    request.set_result(result);
  }
  return request;
}

Result<CommitResult> JoinCalls::Finish(const std::string& result, milliseconds retry_for,
                                       CallAccount& calls, const std::vector<v1::Ticket>& tickets,
                                       bool no_effects) {
  v1::FinishJoinRequest request = NewSuccess(result, calls);
  request.set_no_effects(no_effects);
  request.mutable_tickets()->Assign(tickets.begin(), tickets.end());
  return SendFinish(request, retry_for);
}

void JoinCalls::FinishInBackground(const std::string& result, CallAccount& calls,
                                   std::function<void(const Status&)> failed) {
  receipt_ = FormatReceipt(start_.call_id(), {.join_id = start_.join_id(), .effects = true});
  coordinators_.parkings().Start([&coordinators = coordinators_,
                                  request = NewSuccess(result, calls), retry_for = retry_for_,
                                  failed = std::move(failed)] {
    v1::FinishJoinReply reply;
    const Failure failure = CallLeader(coordinators, "FinishJoin", &Coordinators::Stub::FinishJoin,
                                       request, &reply, coordinators.clock().Now() + retry_for);
    if (!failure.status.ok()) failed(failure.status);
  });
}

Result<CommitResult> JoinCalls::Undo(const WorkError& error, CallAccount& calls) {
  v1::FinishJoinRequest request = NewFinish();
  calls.AddTo(&request, /*undone=*/true);
  request.mutable_failure()->set_message(AsciiPrefix(error.status.message(), kJoinMessageBytesMax));
  request.mutable_failure()->set_undone(true);
  return SendFinish(request, retry_for_);
}

std::optional<CommitResult> JoinCalls::Fail(const WorkError& error, milliseconds retry_for) {
  v1::FinishJoinRequest request = NewFinish();
  v1::JoinFailure& failure = *request.mutable_failure();
  failure.set_message(AsciiPrefix(error.status.message(), kJoinMessageBytesMax));
  if (IsRetryable(error.cause)) failure.set_branch_cause(static_cast<v1::BranchCause>(error.cause));
  failure.set_database_code(error.database_code);
  failure.set_resource(AsciiPrefix(error.resource, kJoinLabelBytesMax));
  Result<CommitResult> result = SendFinish(request, retry_for);
  if (!result.ok() || result->unknown()) return std::nullopt;
  return *std::move(result);
}

Result<CommitResult> JoinCalls::SendFinish(const v1::FinishJoinRequest& request,
                                           milliseconds retry_for) {
  CommitResult result;
  if (state_ != State::kRegistered) return result;
  v1::FinishJoinReply reply;
  const Failure failure = CallLeader(coordinators_, "FinishJoin", &Coordinators::Stub::FinishJoin,
                                     request, &reply, coordinators_.clock().Now() + retry_for);
  if (!failure.status.ok()) return failure.status;
  result.outcome = FromProto(reply.outcome());
  if (result.aborted()) result.abort = FromProto(reply.abort());
  const bool undone = request.failure().undone();
  if (is_collected() && !result.aborted() && (undone || !request.has_failure())) {
    receipt_ = FormatReceipt(start_.call_id(), {start_.join_id(), undone, reply.effects()});
  }
  return result;
}

// A transaction has receipts only if its leader checks accounts.
void SealCalls(Coordinators& coordinators, const std::string& gtrid, CallAccount& calls) {
  v1::CommitRequest request;
  calls.AddTo(&request);
  if (request.account().receipts().empty()) return;
  request.set_gtrid(gtrid);
  request.set_seal_only(true);
  coordinators.parkings().Start([&coordinators, request = std::move(request)] {
    v1::CommitReply ignored;
    (void)coordinators.Call<v1::CommitRequest, v1::CommitReply>(
        "Commit", &Coordinators::Stub::Commit, request, &ignored,
        {coordinators.clock().Now(), [](const Failure&) { return false; }},
        [](const v1::CommitReply&) { return true; });
  });
}

}  // namespace assent::client::internal
