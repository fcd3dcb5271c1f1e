// A session that runs branches and prepares them.
//
// Round trips (each operation's comment says why they suffice): Start 1, Execute 1 (3 with
// keep_on_error), ExecuteStreamed 2 plus one for each batch of rows, Prepare 1 for a branch known
// to have changed rows and 2 or 3 for any other, Rollback 1. If all statements were announced and
// only change rows, Start's is the only one (work_ahead.cc).
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "adapters/postgres/branch/freshness.h"
#include "adapters/postgres/connection/connection.h"
#include "adapters/postgres/connection/cursor.h"
#include "adapters/postgres/connection/pipeline.h"
#include "adapters/postgres/replication/vote_positions.h"
#include "adapters/postgres/sql/values.h"
#include "adapters/resource_manager.h"
#include "base/clock.h"

namespace assent::adapters::postgres {

class PostgresWorkSession final : public WorkSession {
 public:
  // On a standby branches must be read-only, and `positions` may be null.
  PostgresWorkSession(const ConnectOptions& options, std::unique_ptr<Connection> connection,
                      const ServerFacts& server, std::shared_ptr<VotePositions> positions,
                      Freshness freshness);

  void Announce(const std::vector<Statement>& statements, bool prepare) override;
  std::optional<WorkError> Start(const Gid& gid, const StartOptions& options) override;
  std::variant<ResultSet, WorkError> Execute(const std::string& sql,
                                             const std::vector<Value>& parameters,
                                             bool keep_on_error) override;
  Result<StatementResult> ExecuteStreamed(const Statement& statement, RowSink& sink) override;
  PrepareAnswer Prepare() override;
  bool Rollback() override;
  std::string SessionId() const override { return std::to_string(connection_->backend()); }
  void Cancel() override { connection_->Cancel(); }
  bool AttachedWhenPrepared() const override { return false; }
  FinishAnswer FinishPrepared(Decision decision, const Evidence& evidence,
                              JournalState journal) override;

 private:
  // A name that does not collide with the application's savepoints.
  static constexpr char kSavepoint[] = "assent_keep_on_error";

  WorkError LostBefore(const std::string& what) const;
  // Closes the session, and returns `error`.
  WorkError Retire(WorkError error);
  WorkError NotPrimary(const std::string& what, const std::string& why);
  std::vector<std::string> StepsToBegin(StartOptions options) const;
  WorkError Misuse(const std::string& detail) const;
  WorkError Error(Cause cause, const Failure& failure, const std::string& what) const;
  WorkError FailStatement(WorkError error, bool keep_on_error);
  // Readies the session for a statement, or says why it must not be sent. `what` names it in
  // errors.
  std::optional<WorkError> Refuse(const std::string& sql, const Parameters& parameters,
                                  bool keep_on_error, std::string* what);
  // Fails a snapshot that has read a table whose rows it can no longer see.
  std::optional<WorkError> CheckSnapshot(const std::string& what);
  std::optional<WorkError> RenewIdleLimit(const std::string& what);
  std::optional<WorkError> MarkSavepoint(const std::string& what);
  std::optional<WorkError> ReleaseSavepoint(const std::string& what);
  // Rolls back to kSavepoint and releases it. False: the transaction has failed irrecoverably.
  bool UndoToSavepoint();
  // Handles a statement that failed on the server. If `marked`, undoes it by kSavepoint.
  WorkError Failed(const Failure& failure, const std::string& what, bool marked);

  // Runs one statement, and passes its rows to `take`. The returned result has their columns.
  // `held`: the buffer of the rows, if its limits apply to the statement.
  std::variant<PgResult, WorkError> Send(const std::string& sql, const std::vector<Value>& values,
                                         bool keep_on_error, const Connection::TakeRow& take,
                                         const HeldRows* held = nullptr);
  // Whether the tag of a statement says that it has changed rows.
  static bool HasChanged(const PgResult& result);
  // As ResultSet::rows_affected.
  static uint64_t CountOf(const PgResult& result, const std::string& sql);
  // Stream rows through a cursor, and without one for statements that no cursor accepts.
  StatementResult ReadCursor(Cursor& cursor, const Statement& statement, const std::string& what,
                             RowSink& sink);
  StatementResult StreamDirectly(const Statement& statement, RowSink& sink);

  // ---- work_ahead.cc ----------------------------------------------------------------------------
  // Work that Start has sent, whose results the later calls read.
  struct Ahead {
    size_t statements = 0;
    bool prepare = false;
  };
  // Whether the announced work can be sent in one round trip.
  bool MaySendAhead(const StartOptions& options) const;
  std::optional<Failure> StartAhead(const Gid& gid, const StartOptions& options);
  std::variant<ResultSet, WorkError> ExecuteAhead(const std::string& sql);
  // A vote and its WAL position.
  struct GivenVote {
    XidEvidence evidence;
    VotePosition position;
  };
  PrepareAnswer PrepareAhead();
  // Reads the results of the reset that was sent with PREPARE, and completes `vote` from them. The
  // session is then clean, or lost.
  void ReadResetResults(GivenVote* vote);
  // Discards the unread results of work sent ahead. Rolls back its branch if that was prepared.
  void DropAhead();

  PrepareAnswer No(WorkError error);
  PrepareAnswer Yes(const GivenVote& vote);
  history::Proof Proof() const;
  // From the result of the last of StepsToPrepare(). The vote's end position is not known yet.
  GivenVote VoteOf(const PgResult& answer) const;
  // Ends a branch that certainly wrote nothing. Returns nullopt if that is not certain.
  std::optional<PrepareAnswer> TryReadOnly();
  PrepareAnswer EndOnStandby();
  std::optional<PrepareAnswer> RefuseIfWritable();
  PrepareAnswer PrepareWriter();
  // Rolls back any open transaction and resets the session. Returns false if the session is lost.
  bool Clean();

  const std::string cluster_;
  const std::string resource_;
  const std::string reset_sql_;                 // The SQL that resets the session,
  const std::vector<std::string> reset_steps_;  // and the shorter form after a PREPARE.
  const ServerFacts server_;  // Read at login: a primary is never demoted during a session.
  const std::shared_ptr<VotePositions> positions_;
  std::unique_ptr<Connection> connection_;
  Pipeline pipeline_;
  Freshness freshness_;
  const std::vector<Statement>* announced_ = nullptr;  // Until Start.
  bool prepare_announced_ = false;
  MonotonicTime idle_since_ = std::chrono::steady_clock::now();
  std::optional<Ahead> ahead_;

  std::optional<Gid> gid_;  // The open branch.
  bool read_only_ = false;  // It was opened read-only.
  bool must_not_write_ = false;
  std::optional<std::chrono::steady_clock::time_point> deadline_;
  std::chrono::steady_clock::time_point idle_limit_set_;
  bool snapshot_ = false;
  std::vector<std::string> order_steps_;  // StepsToOrder.
  // The first failed statement of the open branch: it can only roll back.
  std::optional<WorkError> failed_;
  bool wrote_ = false;      // A statement has changed rows.
  std::string statements_;  // The SQL of all statements up to that one.
};

}  // namespace assent::adapters::postgres
