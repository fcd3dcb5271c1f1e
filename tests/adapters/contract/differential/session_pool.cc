#include "tests/adapters/contract/differential/session_pool.h"

#include <gtest/gtest.h>

#include <utility>
#include <variant>

#include "tests/adapters/contract/server.h"
#include "tests/adapters/print_answers.h"

namespace assent::adapters::differential {
namespace {

class OutcomeSink final : public RowSink {
 public:
  explicit OutcomeSink(Outcome& outcome) : results_(outcome.results) {}
  bool Columns(std::vector<Column> columns) override {
    results_.push_back({.columns = std::move(columns)});
    return true;
  }
  bool Row(std::vector<Value> values) override {
    results_.at(0).rows.push_back(std::move(values));
    return true;
  }

 private:
  std::vector<ResultSet>& results_;
};

Outcome Streamed(WorkSession& session, const Statement& statement) {
  Outcome outcome;
  OutcomeSink sink(outcome);
  const StatementResult result = session.ExecuteStreamed(statement, sink).value();
  for (const ResultSet& more : result.more_results) outcome.results.push_back(more);
  outcome.rows_affected = result.rows_affected;
  outcome.error = result.error;
  return outcome;
}

Outcome Executed(WorkSession& session, const Statement& statement) {
  const auto answer = session.Execute(statement.sql, statement.parameters, statement.keep_on_error);
  if (const auto* error = std::get_if<WorkError>(&answer)) return {.error = *error};
  const auto& result = std::get<ResultSet>(answer);
  Outcome outcome{.rows_affected = result.rows_affected};
  if (!result.columns.empty()) outcome.results.push_back(result);
  for (const ResultSet& more : result.more_results) outcome.results.push_back(more);
  return outcome;
}

}  // namespace

std::vector<Outcome> SessionPool::Run(const Transaction& transaction) {
  gid_ = {.gtrid = {.cluster = contract::kCluster,
                    .incarnation = 1,
                    .group = 1,
                    .epoch = 1,
                    .seq = gid_.gtrid.seq + 1},
          .bqual = {.resource = contract::kResource, .branch = 1, .attempt = 1}};
  Slot& slot = slots_.at(transaction.session);
  std::vector<Outcome> outcomes = {{.error = Begin(slot, transaction)}};
  if (outcomes.back().error) return outcomes;
  if (!slot.executed.empty()) ++coverage_["reused session"];

  const auto execute = transaction.path == Path::kStreamed ? Streamed : Executed;
  for (const Statement& statement : transaction.statements) {
    ++coverage_[slot.executed.insert(statement.sql).second ? "first use" : "repeated use"];
    const auto& error = outcomes.emplace_back(execute(*slot.session, statement)).error;
    ++coverage_[error ? "failed statement" : "successful statement"];
    if (error && (!statement.keep_on_error || error->session_lost)) {
      End(slot, Ending::kRollback);
      return outcomes;
    }
  }
  outcomes.push_back({.error = End(slot, transaction.ending)});
  return outcomes;
}

// Mirrors the agent's SessionThread::Begin.
std::optional<WorkError> SessionPool::Begin(Slot& slot, const Transaction& transaction) {
  std::vector<Statement> announced;
  if (transaction.path == Path::kCombined) announced = transaction.statements;
  if (transaction.path == Path::kAnnounced) announced = {transaction.statements.front()};
  for (bool fresh = slot.session == nullptr;; fresh = true) {
    if (slot.session == nullptr) {
      auto opened = adapter_->OpenWorkSession();
      if (const auto* error = std::get_if<WorkError>(&opened)) return *error;
      slot.session = std::get<std::unique_ptr<WorkSession>>(std::move(opened));
    }
    slot.session->Announce(announced, transaction.path == Path::kCombined);
    auto error = slot.session->Start(gid_, transaction.options);
    if (!error || !error->session_lost) return error;
    slot = {};
    if (error->unclear || fresh) return error;
  }
}

std::optional<WorkError> SessionPool::End(Slot& slot, Ending ending) {
  if (ending == Ending::kRollback) {
    if (!slot.session->Rollback()) slot = {};
    return std::nullopt;
  }
  const PrepareAnswer vote = slot.session->Prepare();
  if (vote.error.session_lost) slot = {};
  // A plain ROLLBACK checks no deferred constraint, so there is no error to compare with.
  if (vote.vote == Vote::kNo && ending == Ending::kCommit) return vote.error;
  if (vote.vote != Vote::kYes) return std::nullopt;

  const Decision decision = ending == Ending::kCommit ? Decision::kCommit : Decision::kAbort;
  const FinishAnswer answer =
      slot.session != nullptr && slot.session->AttachedWhenPrepared()
          ? slot.session->FinishPrepared(decision, vote.evidence, JournalState::kNothing)
          : FinishDetached({.decision = decision, .gid = gid_, .evidence = vote.evidence});
  if (answer.finish == Finish::kDone) return std::nullopt;
  // Fatal, because the branch may still hold locks.
  [&] { FAIL() << "the prepared branch was not finished: " << answer; }();
  return WorkError{.code = answer.code, .detail = answer.detail};
}

FinishAnswer SessionPool::FinishDetached(const FinishOrder& order) {
  if (finisher_ == nullptr) {
    auto opened = adapter_->OpenFinishSession();
    if (const auto* error = std::get_if<WorkError>(&opened)) return {.detail = error->detail};
    finisher_ = std::get<std::unique_ptr<FinishSession>>(std::move(opened));
  }
  return finisher_->End(order);
}

}  // namespace assent::adapters::differential
