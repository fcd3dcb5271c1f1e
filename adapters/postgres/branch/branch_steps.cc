#include "adapters/postgres/branch/branch_steps.h"

#include "adapters/common/commit_order.h"
#include "adapters/common/tables.h"
#include "adapters/postgres/connection/connection.h"

namespace assent::adapters::postgres {

std::vector<std::string> BeginSteps(const StartOptions& options) {
  std::string begin = "BEGIN";
  switch (options.isolation) {
    case Isolation::kDefault:
      break;
    case Isolation::kReadCommitted:
      begin += " ISOLATION LEVEL READ COMMITTED";
      break;
    case Isolation::kRepeatableRead:
      begin += " ISOLATION LEVEL REPEATABLE READ";
      break;
    case Isolation::kSerializable:
      begin += " ISOLATION LEVEL SERIALIZABLE";
      break;
  }
  if (options.read_only && !options.ordered) begin += " READ ONLY";
  std::vector<std::string> steps = {std::move(begin)};
  if (options.lock_timeout) {
    steps.push_back("SET LOCAL lock_timeout = " + std::to_string(options.lock_timeout->count()));
  }
  if (options.snapshot) steps.emplace_back("SELECT");
  if (options.read_only && options.ordered) {
    // Only the end of a subtransaction can make the branch writable again. With a later snapshot
    // the
    // server would apply its weaker conflict rules for read-only transactions.
    steps.insert(steps.end(), {"SELECT", "SAVEPOINT assent_reader", "SET TRANSACTION READ ONLY"});
  }
  return steps;
}

std::vector<std::string> StepsToOrder(const StartOptions& options) {
  if (!options.ordered) return {};
  if (!options.read_only) return {PostgresOrderSql()};
  return {"ROLLBACK TO assent_reader", PostgresOrderSql()};  // Predicate locks remain.
}

const std::vector<std::string>& StepsToPrepare(history::Proof proof) {
  const auto steps = [](const char* position) -> std::vector<std::string> {
    return {
        // Deferred checks and triggers run as the role that did the work.
        "SET CONSTRAINTS ALL IMMEDIATE",
        // Then switch to the user's own role, regardless of the branch's changes and of a default
        // role at login: the current role becomes the owner of the prepared transaction, and only
        // the owner may finish it.
        "SET SESSION AUTHORIZATION DEFAULT", "SET ROLE NONE",
        // Overrides the branch's settings, for Connection::Reports and to wait for the standby. The
        // server evaluates the condition first.
        std::string("SELECT pg_catalog.pg_current_xact_id(), ") + kSynchronous + ", " + position +
            " WHERE pg_catalog.set_config('client_min_messages', 'warning', false) <>"
            " pg_catalog.set_config('synchronous_commit', NULL, false)"};
  };
  static const std::vector<std::string> kWith = steps("pg_catalog.pg_current_wal_insert_lsn()");
  static const std::vector<std::string> kWithout = steps("NULL");
  static const std::vector<std::string> kWithRow = steps(kPostgresNoteCommit);
  if (proof == history::Proof::kRow) return kWithRow;
  return proof == history::Proof::kPosition ? kWith : kWithout;
}

std::string Joined(const std::vector<std::string>& steps) {
  std::string text;
  for (const std::string& step : steps) text += (text.empty() ? "" : "; ") + step;
  return text;
}

}  // namespace assent::adapters::postgres
