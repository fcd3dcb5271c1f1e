#include "client/scope.h"

#include <algorithm>
#include <utility>

#include "base/ids.h"
#include "base/rpc/traceparent.h"
#include "client/internal/branch/local_steps.h"
#include "client/internal/transaction/begin_request.h"
#include "client/internal/transaction/transaction_impl.h"
#include "client/transaction.h"

namespace assent::client {
namespace {

using internal::AppBranchImpl;
using internal::WorkFailure;
using std::chrono::milliseconds;

// The local member holds a connection and locks while the promotion waits for a leader.
constexpr milliseconds kPromotionWait{2'000};

WorkFailure ScopeFailure(const Status& status, const std::string& resource = "") {
  const bool unreachable = status.code() == Code::kUnavailable ||
                           status.code() == Code::kDeadlineExceeded ||
                           status.code() == Code::kResourceExhausted;
  WorkFailure failure = internal::Doomed(
      unreachable ? AbortCause::kBranchVotedNo : AbortCause::kClientRollback, status);
  failure.error.resource = resource;
  if (unreachable) failure.error.cause = BranchCause::kUnavailable;
  return failure;
}

}  // namespace

struct Scope::State {
  State(Client owner, ScopeOptions scope_options)
      : client(std::move(owner)), options(std::move(scope_options)) {}
  ~State() {
    if (local && !internal::Forked()) local->Abandon(false);
  }
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  // Records the first failure, and prevents the commit.
  WorkError Fail(WorkFailure why) {
    if (global) global->impl_->Doom(why.as, why.error);
    if (!failure) failure = why;
    return why.error;
  }
  milliseconds Remaining() const {
    return options.timeout - std::chrono::floor<milliseconds>(client.impl_->clock().Now() - begun);
  }
  std::optional<WorkError> WhyNoWork() {
    if (internal::Forked()) return WorkError{.status = internal::ForkError()};
    if (ended) return WorkError{.status = FailedPrecondition("the scope has ended")};
    if (!failure && !global && options.timeout > milliseconds(0) &&
        Remaining() <= milliseconds(0)) {
      failure =
          internal::Doomed(AbortCause::kDeadlinePassed,
                           Aborted("the scope's timeout of " +
                                   std::to_string(options.timeout.count()) + " ms has expired"));
    }
    return failure ? std::optional(failure->error) : std::nullopt;
  }
  CommitResult EndLocally(bool commit);

  Client client;
  ScopeOptions options;
  const MonotonicTime begun = client.impl_->clock().Now();
  std::vector<std::pair<std::string, AppSession>> members;
  std::shared_ptr<AppBranchImpl> local;  // The first member, until `global` takes it over.
  std::string local_name;
  std::optional<Transaction> global;
  std::optional<WorkFailure> failure;
  bool ended = false;
  std::optional<CommitResult> local_result;
};

CommitResult Scope::State::EndLocally(bool commit) {
  if (local_result) return *local_result;
  commit = commit && !WhyNoWork();
  ended = true;
  CommitResult result{.outcome = commit ? Outcome::kCommitted : Outcome::kAborted};
  std::optional<WorkError> escape;
  if (const auto member = std::exchange(local, nullptr)) {
    if (commit) {
      result.outcome = member->CommitLocally();
      failure = member->failure();
    } else {
      member->Abandon(false);
    }
    escape = member->escape();
  }
  result.applied = result.committed();
  if (escape) {
    result = {.outcome = Outcome::kExpired, .atomicity_violated = true};
    failure = WorkFailure{.error = *escape, .as = AbortCause::kBranchVotedNo};
  }
  if (result.unknown()) {
    result.why_unknown = failure->error.status;
  } else if (failure) {
    const WorkError& error = failure->error;
    result.abort = {failure->as, error.resource, error.cause, error.database_code,
                    error.status.message()};
  } else if (!commit) {
    result.abort.cause = AbortCause::kClientRollback;
  }
  return *(local_result = std::move(result));
}

Scope Client::BeginScope(ScopeOptions options) const { return {*this, std::move(options)}; }

Scope::Scope(const Client& client, ScopeOptions options)
    : state_(std::make_unique<State>(client, std::move(options))) {
  const ScopeOptions& own = state_->options;
  const Status valid = internal::CheckBegin({.timeout = own.timeout, .label = own.label});
  if (!valid.ok()) state_->Fail(ScopeFailure(valid));
}
Scope::Scope(Scope&&) noexcept = default;
Scope& Scope::operator=(Scope&&) noexcept = default;
Scope::~Scope() = default;

bool Scope::promoted() const { return state_->global.has_value(); }

WorkStatus Scope::Use(const std::string& resource, const AppSession& session,
                      std::optional<Dialect> dialect) {
  State& state = *state_;
  if (auto error = state.WhyNoWork()) return *error;
  const auto is_member = [&](const auto& member) {
    return member.first == resource && &member.second.vote() == &session.vote();
  };
  if (std::ranges::any_of(state.members, is_member)) return Done{};
  if (!dialect && session.guard() != nullptr) dialect = session.guard()->dialect();
  // Checked for every member, so that the order of the databases makes no difference.
  if (Status valid = internal::CheckMember(resource, session, dialect); !valid.ok()) {
    return state.Fail(ScopeFailure(valid, resource));
  }
  state.members.emplace_back(resource, session);
  if (state.local) return BeginGlobal(resource, &session);
  if (state.global) {
    if (!state.options.agent) {
      Result<Agent> agents = state.client.Agents();
      if (!agents.ok()) return state.Fail(ScopeFailure(agents.status(), resource));
      state.options.agent = *std::move(agents);
    }
    const auto branch = state.global->Enlist(*state.options.agent, resource, session);
    if (!branch.ok()) return branch.error();
    return Done{};
  }
  internal::LocalSteps steps = internal::MakeLocalSteps(*dialect, resource);
  const auto member = std::make_shared<AppBranchImpl>(
      AppBranchImpl::Identity{"(local)", resource, "", std::move(steps.statements)}, session,
      Finisher::kApp);
  if (auto failure = internal::BeginAll(state.client.impl_->session_threads(), {member})) {
    internal::AbandonAll({member});
    return state.Fail(*std::move(failure));
  }
  state.local = member;
  state.local_name = std::move(steps.local_name);
  return Done{};
}

WorkResult<Transaction*> Scope::Promote() {
  if (auto error = state_->WhyNoWork()) return *error;
  if (!state_->global) {
    if (WorkStatus begun = BeginGlobal("", nullptr); !begun.ok()) return begun.error();
  }
  return &*state_->global;
}

WorkStatus Scope::BeginGlobal(const std::string& resource, const AppSession* second) {
  State& state = *state_;
  const std::shared_ptr<internal::Coordinators>& coordinators = state.client.impl_;
  BeginOptions options{.label = state.options.label};
  if (state.options.timeout > milliseconds(0)) {
    options.timeout = std::max(state.Remaining(), milliseconds(1));
  }
  if (state.local) options.branches.push_back({state.local->resource(), state.local->session()});
  if (second != nullptr) options.branches.push_back({resource, *second});
  v1::BeginRequest request = internal::ToProto(options);
  if (state.local) {
    v1::AppHeld* held = request.mutable_branches(0)->mutable_app_held();
    held->set_promoted(true);
    held->set_local_name(state.local_name);
  }

  std::string traceparent = rpc::SendableTraceparent(state.options.traceparent);
  v1::BeginReply reply;
  const Status begun = coordinators->promotions().Pass([&] {
    return internal::AskToBegin(*coordinators, std::move(request), kPromotionWait, &reply,
                                &traceparent);
  });
  if (!begun.ok()) return state.Fail(ScopeFailure(begun));
  const auto impl = internal::MakeBegun(coordinators, &reply, std::move(traceparent));
  impl->SetStrict();
  Transaction transaction(impl);  // It is rolled back unless the scope keeps it.
  if (state.local) {
    v1::RegisteredBranch first;
    if (reply.branches_size() > 0) {
      first.Swap(reply.mutable_branches(0));
      reply.mutable_branches()->erase(reply.branches().begin());
    }
    if (auto failure = state.local->Promote(first)) return state.Fail(*std::move(failure));
    impl->Hold(std::exchange(state.local, nullptr));
    options.branches.erase(options.branches.begin());
  }
  state.global = std::move(transaction);
  if (Status taken = internal::TakeRegistered(options, std::move(reply), impl.get()); !taken.ok()) {
    WorkFailure failure = ScopeFailure(taken, resource);
    failure.error = impl->failure().value_or(failure.error);
    return state.Fail(std::move(failure));
  }
  return Done{};
}

CommitResult Scope::Commit() {
  if (internal::Forked()) return {.why_unknown = internal::ForkError()};
  if (!state_->global) return state_->EndLocally(/*commit=*/true);
  state_->ended = true;
  return state_->global->Commit();
}

CommitResult Scope::Rollback() {
  if (internal::Forked()) return {.why_unknown = internal::ForkError()};
  if (!state_->global) return state_->EndLocally(/*commit=*/false);
  state_->ended = true;
  return state_->global->Rollback();
}

}  // namespace assent::client
