#include "client/scope.h"

#include <algorithm>
#include <utility>
#include <vector>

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

  Client client;
  std::optional<Agent> agent;
  std::shared_ptr<internal::TransactionImpl> impl;
  Transaction transaction;
  std::vector<std::pair<std::string, AppSession>> members = {};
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
      std::make_unique<State>(State{client, std::move(options.agent), impl, Transaction(impl)});
  if (Status valid = internal::CheckBegin(begin); !valid.ok()) state_->Fail(valid);
}
Scope::Scope(Scope&&) noexcept = default;
Scope& Scope::operator=(Scope&&) noexcept = default;
Scope::~Scope() = default;

bool Scope::promoted() const { return !state_->impl->local(); }

WorkStatus Scope::Use(const std::string& resource, const AppSession& session,
                      std::optional<Dialect> dialect) {
  State& state = *state_;
  internal::LocalPhase& phase = *state.impl->local_phase();
  if (WorkStatus open = phase.TakesWork(); !open.ok()) return open;
  const auto is_member = [&](const auto& member) {
    return member.first == resource && &member.second.vote() == &session.vote();
  };
  if (std::ranges::any_of(state.members, is_member)) return Done{};
  state.members.emplace_back(resource, session);
  const auto added = phase.Add({.resource = resource, .session = session, .dialect = dialect});
  if (!added.ok()) return added.error();
  if (*added) return Done{};
  if (!state.agent) {
    Result<Agent> agents = state.client.Agents();
    if (!agents.ok()) return state.Fail(agents.status(), resource);
    state.agent = *std::move(agents);
  }
  const auto branch =
      state.transaction.Enlist(*state.agent, resource, session, {.dialect = dialect});
  if (!branch.ok()) return branch.error();
  return Done{};
}

WorkResult<Transaction*> Scope::Promote() {
  if (WorkStatus open = state_->impl->local_phase()->TakesWork(); !open.ok()) return open.error();
  if (WorkStatus promoted = state_->impl->Promote(); !promoted.ok()) return promoted.error();
  return &state_->transaction;
}

CommitResult Scope::Commit() { return state_->transaction.Commit(); }
CommitResult Scope::Rollback() { return state_->transaction.Rollback(); }

}  // namespace assent::client
