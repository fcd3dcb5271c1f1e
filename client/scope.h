// A transaction that is local until it needs a second database (docs/internals/promotion.md).
//
//   Scope scope = client.BeginScope();
//   if (auto used = scope.Use("orders_pg", orders); !used.ok()) return used.status();
//   ... work on `orders`; no coordinator or agent is involved ...
//   if (ships) {
//     if (auto used = scope.Use("stock_my", stock); !used.ok()) return used.status();
//     ... work on both ...
//   }
//   CommitResult result = scope.Commit();
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "client/app_session.h"
#include "client/branch.h"
#include "client/outcome.h"
#include "client/session_guard.h"

namespace assent::client {

class Client;
class NestedScope;
class Transaction;

struct ScopeOptions {
  // Counts from BeginScope; an expired scope does not commit. 0: no limit while the scope is local,
  // and the coordinator's default from its promotion.
  std::chrono::milliseconds timeout{0};
  // As in BeginOptions.
  std::string label = {};
  std::string traceparent = {};
  // Enlists the sessions that are added after the promotion. Unset: Client::Agents is called for
  // each scope that needs it.
  std::optional<Agent> agent = {};
};

// Movable, and not thread-safe. After any error, Commit rolls back. So does the destructor of a
// scope that has not ended.
class Scope {
 public:
  Scope(Scope&&) noexcept;
  Scope& operator=(Scope&&) noexcept;
  ~Scope();

  // Begins a transaction on the session. The first session stays local, and a second one promotes
  // the scope. A session that is already in the scope is left unchanged. With
  // ClientOptions::safeguards, a second session for one resource is refused.
  //
  // `dialect` is required unless the session is a PqxxSession or a MysqlSession. On PostgreSQL the
  // session must return results, and accept several statements in one text.
  WorkStatus Use(const std::string& resource, const AppSession& session,
                 std::optional<Dialect> dialect = {});

  // Sets a savepoint on each session, including those that Use adds before the result has ended.
  WorkResult<NestedScope> Nest();

  // Promotes the scope if it is local. Use the result for its context and gtrid, named locks and
  // agent-held branches, but end the scope instead of it. It lives as long as the scope.
  // If no leader answers within ClientOptions::promotion_timeout, the error is retryable.
  WorkResult<Transaction*> Promote();
  bool promoted() const;

  // A local scope commits in its database. If the reply is lost, the outcome is kUnknown
  // permanently. A promoted scope ends like a Transaction.
  CommitResult Commit();
  CommitResult Rollback();

 private:
  friend class Client;
  friend class NestedScope;
  struct State;
  Scope(const Client& client, ScopeOptions options);

  std::shared_ptr<State> state_;
};

// A part of a scope that can be undone by itself. End nested scopes in reverse order, and before
// their scope. After any error, the whole scope can only roll back.
class NestedScope {
 public:
  NestedScope(NestedScope&& other) noexcept = default;
  NestedScope& operator=(NestedScope&&) = delete;
  // Rolls back unless it has ended.
  ~NestedScope();

  // Leaves its work to the enclosing scope, which can still roll it back.
  WorkStatus Commit() { return End(/*undo=*/false); }
  // Fails once Scope::Promote has been called: a savepoint can't undo the work of a called service
  // or an agent.
  WorkStatus Rollback() { return End(/*undo=*/true); }

 private:
  friend class Scope;
  NestedScope(const std::shared_ptr<Scope::State>& scope, size_t level)
      : scope_(scope), level_(level) {}
  WorkStatus End(bool undo);

  std::weak_ptr<Scope::State> scope_;  // Empty once it has ended.
  size_t level_;
};

}  // namespace assent::client
