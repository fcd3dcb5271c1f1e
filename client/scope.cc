#include "client/scope.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "client/internal/branch/savepoints.h"
#include "client/internal/transaction/begin_request.h"
#include "client/internal/transaction/transaction_impl.h"
#include "client/transaction.h"

namespace assent::client {

struct Scope::State {
  WorkError Fail(const Status& status, const std::string& resource = "") const {
    const internal::WorkFailure failure = internal::FailedToBegin(status, resource);
    impl->Doom(failure.as, failure.error);
    return failure.error;
  }

  WorkStatus FailIf(const std::optional<WorkError>& error) const {
    if (!error) return Done{};
    impl->Doom(AbortCause::kBranchVotedNo, *error);
    return *error;
  }
  WorkStatus TakesWork() const { return impl->local_phase()->TakesWork(); }

  WorkStatus Begin(const PlannedBranch& branch) {
    const auto added = impl->local_phase()->Add(branch);
    if (!added.ok()) return added.error();
    if (*added) return Done{};
    if (!agent) {
      Result<Agent> agents = client.Agents();
      if (!agents.ok()) return Fail(agents.status(), branch.resource);
      agent = *std::move(agents);
    }
    const auto enlisted =
        transaction.Enlist(*agent, branch.resource, *branch.session, {.dialect = branch.dialect});
    if (!enlisted.ok()) return enlisted.error();
    return Done{};
  }

  Client client;
  std::optional<Agent> agent;
  std::shared_ptr<internal::TransactionImpl> impl;
  Transaction transaction;
  std::vector<std::pair<std::string, AppSession>> members = {};
  internal::Savepoints savepoints = {};
  bool exposed = false;  // The application has the transaction.
};

Scope Client::BeginScope(ScopeOptions options) const { return {*this, std::move(options)}; }

Scope::Scope(const Client& client, ScopeOptions options) {
  const BeginOptions begin{.timeout = options.timeout,
                           .label = std::move(options.label),
                           .traceparent = std::move(options.traceparent),
                           .strict = true};
  const auto impl =
      std::make_shared<internal::TransactionImpl>(client.impl_, begin, /*shared=*/false);
  state_ =
      std::make_shared<State>(State{client, std::move(options.agent), impl, Transaction(impl)});
  if (Status valid = internal::CheckBegin(begin); !valid.ok()) state_->Fail(valid);
}
Scope::Scope(Scope&&) noexcept = default;
Scope& Scope::operator=(Scope&&) noexcept = default;
Scope::~Scope() = default;

bool Scope::promoted() const { return !state_->impl->local(); }

WorkStatus Scope::Use(const std::string& resource, const AppSession& session,
                      std::optional<Dialect> dialect) {
  State& state = *state_;
  if (WorkStatus open = state.TakesWork(); !open.ok()) return open;
  const auto has_resource = [&](const auto& member) { return member.first == resource; };
  const auto is_member = [&](const auto& member) {
    return has_resource(member) && &member.second.vote() == &session.vote();
  };
  if (std::ranges::any_of(state.members, is_member)) return Done{};
  if (std::ranges::any_of(state.members, has_resource) &&
      state.impl->coordinators().safeguards().Apply(
          "a scope has two sessions for one resource, which do not see each other's writes")) {
    return state.Fail(
        FailedPrecondition("the scope already has a session for '" + resource +
                           "', whose writes another would not see: use the first one"),
        resource);
  }
  state.members.emplace_back(resource, session);
  if (!dialect && session.guard() != nullptr) dialect = session.guard()->dialect();
  WorkStatus begun = state.Begin({.resource = resource, .session = session, .dialect = dialect});
  if (!begun.ok() || !dialect) return begun;  // Begin fails without a dialect.
  return state.FailIf(state.savepoints.Add(resource, session, *dialect));
}

WorkResult<NestedScope> Scope::Nest() {
  WorkStatus nested = state_->TakesWork();
  if (nested.ok()) nested = state_->FailIf(state_->savepoints.Push());
  if (!nested.ok()) return nested.error();
  return NestedScope(state_, state_->savepoints.depth());
}

WorkResult<Transaction*> Scope::Promote() {
  if (WorkStatus open = state_->TakesWork(); !open.ok()) return open.error();
  if (WorkStatus promoted = state_->impl->Promote(); !promoted.ok()) return promoted.error();
  state_->exposed = true;
  return &state_->transaction;
}

CommitResult Scope::Commit() {
  if (state_->savepoints.depth() > 0 && state_->TakesWork().ok())
    state_->Fail(FailedPrecondition("a nested scope is still open: end it before its scope"));
  return state_->transaction.Commit();
}

CommitResult Scope::Rollback() { return state_->transaction.Rollback(); }

NestedScope::~NestedScope() { (void)Rollback(); }

WorkStatus NestedScope::End(bool undo) {
  const std::shared_ptr<Scope::State> scope = std::exchange(scope_, {}).lock();
  if (!scope) return WorkError{.status = FailedPrecondition("the nested scope has ended")};
  if (WorkStatus open = scope->TakesWork(); !open.ok()) return open;
  if (scope->savepoints.depth() != level_) {
    return scope->Fail(
        FailedPrecondition("a nested scope has ended before one inside it: end them in order"));
  }
  if (undo && scope->exposed) {
    return scope->Fail(FailedPrecondition(
        "a nested scope was rolled back after Scope::Promote, and the work of called services "
        "and agents can't be undone with it: retry the whole scope"));
  }
  return scope->FailIf(scope->savepoints.Pop(undo));
}

}  // namespace assent::client
