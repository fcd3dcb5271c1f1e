// Branches whose work is known at the start: BEGIN, the statements, PREPARE and the session reset
// are sent in one round trip. Each later call then reads its own results, so the caller sees no
// difference.
//
// Only for statements that change rows and return none: no result can be too large, and such a
// branch is prepared as a writer.
#include <algorithm>
#include <utility>

#include "adapters/common/xid.h"
#include "adapters/postgres/branch/branch_steps.h"
#include "adapters/postgres/branch/read_only.h"
#include "adapters/postgres/branch/work_session.h"
#include "adapters/postgres/sql/classify.h"
#include "adapters/postgres/sql/statement.h"

namespace assent::adapters::postgres {

void PostgresWorkSession::Announce(const std::vector<Statement>& statements, bool prepare) {
  announced_ = &statements;
  prepare_announced_ = prepare;
}

bool PostgresWorkSession::MaySendAhead(const StartOptions& options) const {
  if (announced_ == nullptr || announced_->empty() || options.read_only) return false;
  // Behind a pooler nothing stays prepared at the server.
  if (connection_->behind_pooler()) return false;
  // If a session turns out to be lost after everything was sent, it is unknown what ran. So a
  // session that may already be lost sends only BEGIN, and the branch can be retried on another.
  if (std::chrono::steady_clock::now() - idle_since_ > kTrustedIdleMax ||
      connection_->has_unread_input()) {
    return false;
  }
  return std::all_of(announced_->begin(), announced_->end(), [&](const Statement& statement) {
    if (options.ordered &&
        (!WhyNotSerializable(statement.sql).empty() || MayScanTidRange(statement.sql)))
      return false;
    return !statement.keep_on_error && OnlyChanges(statement.sql) &&
           statement.sql.find('\0') == std::string::npos &&
           Parameters(statement.parameters).number_with_nul() == 0;
  });
}

std::optional<Failure> PostgresWorkSession::StartAhead(const Gid& gid,
                                                       const StartOptions& options) {
  connection_->ForgetReports();
  StartOptions start = options;
  if (prepare_announced_) start.deadline.reset();  // The session is never idle in this branch.
  const std::vector<std::string> begin = StepsToBegin(start);
  for (const std::string& step : begin) pipeline_.AddStep(step);
  for (const Statement& statement : *announced_) {
    freshness_.NoteStatement(statement.sql, statement.parameters);
    pipeline_.Add(statement.sql, Parameters(statement.parameters));
  }
  if (prepare_announced_) {
    for (const std::string& step : order_steps_) pipeline_.AddStep(step);
    for (const std::string& step : StepsToPrepare(Proof())) pipeline_.AddStep(step);
    pipeline_.Add("PREPARE TRANSACTION " + PostgresLiteral(gid), Parameters({}));
    for (const std::string& step : reset_steps_) pipeline_.AddStep(step);
  }
  if (!pipeline_.Send(prepare_announced_))
    return Failure{.message = "the connection is lost", .lost = true};
  ahead_ = {.statements = announced_->size(), .prepare = prepare_announced_};
  for (size_t i = 0; i < begin.size(); ++i) {
    auto answer = pipeline_.Next();
    if (auto* failure = std::get_if<Failure>(&answer)) return std::move(*failure);
  }
  return std::nullopt;
}

std::variant<ResultSet, WorkError> PostgresWorkSession::ExecuteAhead(const std::string& sql) {
  const std::string what = "statement of " + ToString(*gid_);
  if (!wrote_ && statements_.size() <= kTextsMax) statements_ += sql + "\n";
  auto answer = pipeline_.Next();
  if (auto* failure = std::get_if<Failure>(&answer)) {
    const Failure why = std::move(*failure);
    DropAhead();
    return Failed(why, what, false);
  }
  const PgResult& result = std::get<PgResult>(answer);
  if (HasChanged(result)) wrote_ = true;
  if (--ahead_->statements == 0 && !ahead_->prepare) DropAhead();
  if (!connection_->text_is_utf8()) {
    return FailStatement(
        Misuse(what + ": it changed client_encoding, so later statements were misread"), false);
  }
  return ResultSet{.rows_affected = result.affected_rows()};
}

PrepareAnswer PostgresWorkSession::PrepareAhead() {
  const std::string what = "PREPARE of " + ToString(*gid_);
  GivenVote vote;
  for (size_t left = order_steps_.size() + StepsToPrepare(Proof()).size() + 1; left > 0; --left) {
    auto answer = pipeline_.Next();
    if (auto* failure = std::get_if<Failure>(&answer)) {
      const Failure why = std::move(*failure);
      ahead_->prepare = false;
      return No(Error(CauseOfPrepare(why.code, why.message), why, what));
    }
    const PgResult& result = std::get<PgResult>(answer);
    if (result.columns() > 0) vote = VoteOf(result);
    if (left == 1 && result.tag() != "PREPARE TRANSACTION") {
      ahead_->prepare = false;
      return No({.cause = Cause::kMisuse,
                 .detail = what + " on " + resource_ +
                           ": nothing was prepared: the transaction had already failed or ended"});
    }
  }
  ahead_.reset();
  ReadResetResults(&vote);
  return Yes(vote);
}

void PostgresWorkSession::ReadResetResults(GivenVote* vote) {
  bool deallocate = pipeline_.full();
  bool cleaned = true;
  // Turning synchronous replication off releases waiting sessions without a warning. Each step is a
  // separate message, before which the server reloads its settings.
  bool still_synchronous = false;
  for (size_t left = reset_steps_.size(); left > 0 && cleaned; --left) {
    auto answer = pipeline_.Next();
    const auto* result = std::get_if<PgResult>(&answer);
    cleaned = result != nullptr;
    if (!cleaned || left > 1) continue;
    freshness_.NoteReset(*result);
    deallocate = deallocate || result->IsTrue(0, 0);
    vote->position.to = LsnOf(result->Text(0, 1));
    still_synchronous = result->IsTrue(0, 2);
  }
  pipeline_.End();
  if (cleaned && deallocate) {
    pipeline_.Forget();
    cleaned = std::holds_alternative<PgResult>(connection_->Run("DEALLOCATE ALL"));
  }
  if (!cleaned) connection_->Drop();
  vote->evidence.replicated = vote->evidence.replicated && still_synchronous;
}

void PostgresWorkSession::DropAhead() {
  if (!ahead_) return;
  const Ahead ahead = *std::exchange(ahead_, std::nullopt);
  bool prepared = false;
  for (size_t left = ahead.prepare ? ahead.statements + order_steps_.size() +
                                         StepsToPrepare(Proof()).size() + 1
                                   : 0;
       left > 0; --left) {
    auto answer = pipeline_.Next();
    const auto* result = std::get_if<PgResult>(&answer);
    if (result == nullptr) break;
    prepared = result->tag() == "PREPARE TRANSACTION";
  }
  pipeline_.End();
  if (!prepared || connection_->lost()) return;
  // Switch to its owner, which the login's default role may not be (owner.h).
  connection_->Run("SET ROLE NONE");
  auto undone = connection_->Run("ROLLBACK PREPARED " + PostgresLiteral(*gid_));
  // If this fails, the recovery scan finds the branch.
  if (std::holds_alternative<Failure>(undone)) connection_->Drop();
}

}  // namespace assent::adapters::postgres
