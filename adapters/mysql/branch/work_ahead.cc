// MariaDB branches whose work is known at the start and has run before: Start runs all of it in one
// round trip (routine.h). Each later call then returns its own result, as if it had run separately.
//
// Only for statements that change rows and return none, so that no result can be too large.
#include <algorithm>
#include <utility>

#include "adapters/common/anchor.h"
#include "adapters/common/commit_order.h"
#include "adapters/mysql/branch/routines.h"
#include "adapters/mysql/branch/spatial_reads.h"
#include "adapters/mysql/branch/work_session.h"
#include "adapters/mysql/connection/statement.h"
#include "adapters/mysql/sql/screening.h"
#include "adapters/mysql/sql/values.h"

namespace assent::adapters::mysql {
namespace {

// All values travel in one packet, which must stay far below any max_allowed_packet.
constexpr size_t kValueBytesMax = 64 << 10;

// The server did not run the statement, but will after it is prepared again.
bool NeedsPreparing(const SqlError& error) {
  return error.number == kErPrepareAgain || error.number == kErNoSuchPrepared;
}

// "Data truncated" (1265) is such an error in strict mode.
bool LooksLikeWarning(const SqlError& error) {
  return error.state.starts_with("01") || error.state.starts_with("02");
}

// Empty if any of the statements must run on its own.
std::vector<Binding> BindAll(const std::vector<Statement>& statements) {
  std::vector<Binding> bindings;
  size_t bytes = 0;
  for (const Statement& statement : statements) {
    if (statement.keep_on_error || !OnlyChanges(statement.sql) ||
        UsesDatabaseDefaults(statement.sql))
      return {};
    auto made = Binding::Make(statement.sql, statement.parameters);
    auto* binding = std::get_if<Binding>(&made);
    if (binding == nullptr) return {};
    bytes += binding->bytes();
    bindings.push_back(std::move(*binding));
  }
  if (bytes > kValueBytesMax) return {};
  return bindings;
}

}  // namespace

void MysqlWorkSession::Announce(const std::vector<Statement>& statements, bool prepare) {
  announced_ = {.statements = &statements, .prepare = prepare};
}

bool MysqlWorkSession::MaySendAhead(const Announced& work, const StartOptions& options) const {
  const auto searches = [](const Statement& one) {
    return ScreenFullText(one.sql).has_value() || SpatialReads(one.sql).has_relation();
  };
  if (ordered_ && work.prepare && std::ranges::any_of(*work.statements, searches)) return false;
  // Only whole branches: a later statement would see the routine's ROW_COUNT() and warnings.
  return work.prepare && facts().flavour == Flavour::kMariadb && !options.read_only &&
         connection_->keeps_statements();
}

std::optional<WorkError> MysqlWorkSession::StartAhead(const Announced& work,
                                                      const StartOptions& options) {
  std::vector<Binding> bindings = BindAll(*work.statements);
  if (bindings.empty()) return std::nullopt;
  std::vector<Value> verbs = {"XA START " + LiteralOf()};
  if (ordered_) verbs.emplace_back(InnodbOrderSql(gid_));  // A routine has no savepoints.
  const std::string anchor =
      TakesRows() ? OptionalStatement(AnchorSql(gid_, options_.database)) : "";
  for (std::string& verb : StepsToPrepare(anchor)) verbs.emplace_back(std::move(verb));
  Ahead ahead{.begun = std::chrono::steady_clock::now(), .statements = bindings.size()};
  Progress& progress = ahead.progress;
  {
    const Executing executing(*this);  // Creating a routine may also wait for locks.
    Routine* routine = routines_.For(*connection_, *work.statements, bindings, verbs.size() - 1);
    if (WasCancelled()) return StartFailed(Interrupted());
    if (routine == nullptr) return std::nullopt;
    if (auto error = SetCharacteristics(options)) return StartFailed(*error);
    connection_->tracked() = {};  // Ignore the adapter's own changes.
    progress = routine->Run(*connection_, bindings, verbs);
  }
  // The routine's EXECUTE IMMEDIATE also counts against max_prepared_stmt_count.
  const bool no_room = progress.error && progress.error->number == kErTooManyPrepared;
  if (no_room) shared_->quota.Exhausted();
  if (!progress.began) {
    if (!no_room) return StartFailed(progress.error.value_or(Interrupted()));
    DisableStatementCache();
    return std::nullopt;
  }
  for (const Statement& statement : *work.statements) leftovers_.NoteStatement(statement.sql);
  // A cancel also ends the wait of XA PREPARE for a replica, and the statement then reports
  // success.
  if (WasCancelled()) progress.error = Interrupted();

  const SqlError error = progress.error.value_or(SqlError{});
  if (progress.rows_affected.size() == ahead.statements && !no_room) {
    ahead.prepare = true;
  } else if (no_room || NeedsPreparing(error) || LooksLikeWarning(error)) {
    // Nothing was prepared, so the branch can start again, unless that would repeat a
    // non-transactional write. XA START fails unless these statements have ended it.
    (void)connection_->Run("XA END " + LiteralOf());
    (void)connection_->Run("XA ROLLBACK " + LiteralOf());
    const bool repeatable = !RefuseNontransactionalWrites("", ahead.begun);
    if (!repeatable || NeedsPreparing(error)) routines_.RuleOut(*connection_);
    if (no_room) DisableStatementCache();
    leftovers_.AfterBranch(*connection_);
    return repeatable ? ReadySession(options) : StartFailed(error);
  }
  ahead_ = std::move(ahead);
  return std::nullopt;
}

std::variant<ResultSet, WorkError> MysqlWorkSession::ExecuteAhead(Ahead& ahead,
                                                                  const std::string& sql) {
  const Progress& progress = ahead.progress;
  const size_t number = ahead.answered++;
  if (number == progress.rows_affected.size()) {
    ahead.answered = ahead.statements;
    return Failed(sql, {.error = progress.error.value_or(Interrupted())}, false, false);
  }
  // The tracked session state covers all the statements, so it is checked with the last.
  if (ahead.answered == ahead.statements && !progress.error) {
    if (auto error = CheckPreparedEffects(sql, ahead.begun)) return *std::move(error);
  }
  return ResultSet{.rows_affected = progress.rows_affected[number]};
}

std::optional<WorkError> MysqlWorkSession::CheckPreparedEffects(
    const std::string& sql, std::chrono::steady_clock::time_point begun) {
  if (!connection_->tracked().may_write_nontransactional) return std::nullopt;
  // The work now uses a non-transactional table, which it did not when its routine was created.
  // Only a rollback reveals whether it wrote there, and a prepared branch has no savepoints.
  if (auto error = connection_->Run("XA ROLLBACK " + LiteralOf())) {
    connection_->MarkLost();
    return StatementFailed(sql, ToWorkError(*error, "after the statement"), true);
  }
  const std::optional<WorkError> error = RefuseNontransactionalWrites(sql, begun);
  routines_.RuleOut(*connection_);
  // The caller assumes that the branch is open, and will roll it back.
  if (connection_->Run("XA START " + LiteralOf())) connection_->MarkLost();
  return StatementFailed(
      sql,
      error.value_or(WorkError{.cause = Cause::kSerialization,
                               .detail = "the definition of a table has changed since these "
                                         "statements last ran; retry the transaction"}),
      true);
}

}  // namespace assent::adapters::mysql
