#include <algorithm>
#include <utility>

#include "base/rpc/traceparent.h"
#include "client/assent.h"
#include "client/internal/api/connector.h"
#include "client/internal/transaction/begin_request.h"
#include "client/internal/transaction/transaction_impl.h"
#include "client/internal/transport/coordinators.h"
#include "client/internal/values/convert.h"
#include "client/internal/values/text_check.h"

namespace assent::client {
namespace {

using internal::Coordinators;
using internal::Failure;
using std::chrono::milliseconds;

constexpr size_t kNameBytesMax = 128;
constexpr size_t kPlannedBranchesMax = 64;
constexpr milliseconds kTimeoutMax = std::chrono::hours(1);

// An unclear Begin may be repeated: it costs an id, and what it began ends at its deadline.
bool MayBeginAgain(const Failure& failure) {
  return failure.status.code() == Code::kUnavailable ||
         failure.status.code() == Code::kResourceExhausted ||
         failure.status.code() == Code::kDeadlineExceeded;
}

Status CheckName(const char* name, const std::string& value) {
  if (value.size() <= kNameBytesMax) return internal::CheckUtf8({{name, value}});
  return InvalidArgument(std::string(name) + " has " + std::to_string(value.size()) +
                         " bytes; at most " + std::to_string(kNameBytesMax) + " are allowed");
}

Status CheckBegin(const BeginOptions& options) {
  if (options.timeout < milliseconds(0) || options.timeout > kTimeoutMax) {
    return InvalidArgument("timeout is " + std::to_string(options.timeout.count()) +
                           " ms; it must be 0 (the default) to 1 h");
  }
  if (Status status = CheckName("client_key", options.client_key); !status.ok()) return status;
  if (options.branches.size() > kPlannedBranchesMax) {
    return InvalidArgument("branches has " + std::to_string(options.branches.size()) +
                           " entries; at most " + std::to_string(kPlannedBranchesMax) +
                           " are allowed; Open or Enlist the others");
  }
  for (const PlannedBranch& branch : options.branches) {
    if (Status text = internal::CheckUtf8({{"resource", branch.resource}}); !text.ok()) return text;
  }
  return CheckName("label", options.label);
}

Status AskToBegin(Coordinators& coordinators, v1::BeginRequest request, v1::BeginReply* reply,
                  std::string* traceparent) {
  request.set_client(coordinators.client());
  coordinators.reports().Take(request.mutable_finished());
  Failure failure = coordinators.Call<v1::BeginRequest, v1::BeginReply>(
      "Begin", &Coordinators::Stub::Begin, request, reply,
      {coordinators.clock().Now() + coordinators.options().begin_retry_for, MayBeginAgain},
      [](const v1::BeginReply&) { return true; }, traceparent->empty() ? nullptr : traceparent);
  if (failure.status.ok()) return Ok();
  coordinators.reports().PutBack(request.finished());
  if (failure.gtrid.empty()) return failure.status;
  return {failure.status.code(),
          failure.status.message() + " (live transaction: " + failure.gtrid + ")"};
}

// Takes in the branches that Begin registered, and begins those of our own sessions.
Status TakeRegistered(const BeginOptions& options, v1::BeginReply reply,
                      internal::TransactionImpl* transaction) {
  for (size_t i = 0; i < options.branches.size(); ++i) {
    const PlannedBranch& planned = options.branches[i];
    v1::RegisteredBranch branch;
    if (i < static_cast<size_t>(reply.branches_size())) {
      branch.Swap(reply.mutable_branches(static_cast<int>(i)));
    }
    if (!planned.session) {
      // Without a gid it was not registered (several agents serve the resource): Open does it.
      if (!branch.gid().empty()) {
        transaction->AddRegistered({planned.resource, branch.gid(), branch.agent_incarnation()});
      }
      continue;
    }
    if (branch.gid().empty() || !branch.has_statements()) {
      return Status(Code::kUnimplemented,
                    "the coordinator has not registered the app-held branch on '" +
                        planned.resource +
                        "' with Begin: it is older than this library; use Enlist instead");
    }
    transaction->Hold(std::make_shared<internal::AppBranchImpl>(
        internal::AppBranchImpl::Identity{std::move(*branch.mutable_gid()), planned.resource,
                                          branch.kind(), std::move(*branch.mutable_statements())},
        *planned.session, planned.finisher.value_or(Finisher::kApp)));
  }
  auto failure = internal::BeginAll(transaction->threads(), transaction->held());
  if (!failure) return Ok();
  transaction->Doom(failure->as, failure->error);
  return failure->error.status;
}

bool IsKnown(const v1::GetReply& reply) {
  return internal::FromProto(reply.transaction().outcome()) != Outcome::kUnknown;
}

// `settled`: an answer with which the question is over.
CommitResult GetOutcome(Coordinators& coordinators, const std::string& gtrid, milliseconds wait,
                        bool (*settled)(const v1::GetReply&)) {
  if (Status text = internal::CheckUtf8({{"gtrid", gtrid}}); !text.ok())
    return {.why_unknown = text};
  v1::GetRequest request;
  request.set_gtrid(gtrid);
  v1::GetReply reply;
  Failure failure = coordinators.Call<v1::GetRequest, v1::GetReply>(
      "Get", &Coordinators::Stub::Get, request, &reply,
      {coordinators.clock().Now() + wait, internal::MayAskAgain}, settled);
  CommitResult result;
  if (failure.status.ok()) result = internal::FromProto(reply.transaction());
  if (result.unknown()) {
    result.why_unknown =
        failure.status.ok()
            ? Unavailable("transaction " + gtrid + " is not decided yet; retry, or use Resolve")
            : failure.status;
  }
  return result;
}

}  // namespace

Result<Client> Client::Connect(ClientOptions options) {
  return internal::Connector::ConnectClient(std::move(options),
                                            std::make_shared<internal::RealClientClock>());
}

Result<Client> internal::Connector::ConnectClient(ClientOptions options,
                                                  std::shared_ptr<ClientClock> clock) {
  if (Forked()) return ForkError();
  auto coordinators = Coordinators::Make(std::move(options), std::move(clock));
  if (!coordinators.ok()) return coordinators.status();
  return Client(*std::move(coordinators));
}

Result<Transaction> Client::Begin(BeginOptions options) {
  BranchCause unused = BranchCause::kUnspecified;
  return BeginWithCause(std::move(options), &unused);
}

Result<Transaction> Client::Snapshot(const std::vector<std::string>& resources,
                                     milliseconds timeout) {
  BeginOptions options{.timeout = timeout, .isolation = TransactionIsolation::kSnapshot};
  for (const std::string& resource : resources) options.branches.push_back({.resource = resource});
  return Begin(std::move(options));
}

Result<Transaction> Client::BeginWithCause(BeginOptions options, BranchCause* session_cause) {
  if (internal::Forked()) return internal::ForkError();
  if (Status status = CheckBegin(options); !status.ok()) return status;
  const bool three_phase = options.protocol == Protocol::kThreePhase;
  std::string traceparent = rpc::SendableTraceparent(options.traceparent);
  // One that was begun ahead belongs to no span.
  std::string kind = traceparent.empty() ? internal::BeginKind(options) : "";
  internal::BegunAhead::Asked asked = impl_->AskAhead(kind, impl_->clock().Now());
  v1::BeginReply reply;
  if (asked.begun) {
    reply = *std::move(asked.begun);
  } else if (Status status = AskToBegin(*impl_, internal::ToProto(options), &reply, &traceparent);
             !status.ok()) {
    return status;
  }
  using Origin = internal::TransactionImpl::Origin;
  const bool committed = reply.outcome() == v1::OUTCOME_COMMITTED;
  auto impl = std::make_shared<internal::TransactionImpl>(
      impl_, reply.gtrid(), impl_->clock().Now() + milliseconds(reply.remaining_ms()),
      committed ? Origin::kCommittedBefore : Origin::kBegun, std::move(traceparent));
  impl->SetToken(std::move(*reply.mutable_token()));
  if (reply.one_phase()) impl->local_commit().Allow();
  if (options.strict) impl->SetStrict();
  Transaction transaction(impl);  // If it is not handed out, it is rolled back.
  if (asked.again) impl->ExpectNext({options, std::move(kind)});
  if (three_phase && !committed && reply.protocol() != v1::PROTOCOL_THREE_PHASE) {
    return FailedPrecondition(
        "protocol is kThreePhase, but the coordinator is too old for it: upgrade the coordinator, "
        "or use kTwoPhase");
  }
  if (!committed && static_cast<TransactionIsolation>(reply.isolation()) != options.isolation) {
    return FailedPrecondition(
        "isolation is set, but the coordinator is too old for it: upgrade the coordinator");
  }
  if (committed || options.branches.empty()) return transaction;
  if (Status begun = TakeRegistered(options, std::move(reply), impl.get()); !begun.ok()) {
    if (const auto failure = impl->failure()) *session_cause = failure->cause;
    return begun;
  }
  return transaction;
}

CommitResult Client::OutcomeOf(const std::string& gtrid) {
  // Every answer counts, but it must be one: while a group chooses its leader, nobody has it.
  return GetOutcome(*impl_, gtrid,
                    std::max(impl_->options().try_timeout, impl_->options().begin_retry_for),
                    [](const v1::GetReply&) { return true; });
}

CommitResult Client::Resolve(const std::string& gtrid, milliseconds wait) {
  return GetOutcome(*impl_, gtrid, wait, IsKnown);
}

}  // namespace assent::client
