#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "adapters/mysql/branch/heartbeat.h"
#include "adapters/mysql/branch/leftovers.h"
#include "adapters/mysql/branch/login_defaults.h"
#include "adapters/mysql/branch/prepared_quota.h"
#include "adapters/mysql/branch/routines.h"
#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/connection/session_timeouts.h"
#include "adapters/mysql/connection/statement.h"
#include "adapters/mysql/finish/finish.h"
#include "adapters/mysql/replication/identity.h"
#include "adapters/resource_manager.h"
#include "base/mutex.h"

namespace assent::adapters::mysql {

// See adapters/resource_manager.h.
class MysqlWorkSession final : public WorkSession {
 public:
  // Shared by the sessions of a server.
  struct Shared {
    LastDefaults defaults;
    PreparedQuota quota;
  };

  // Connects. After an error there is no session. Without options.current_server it is a session on
  // a replica.
  static std::variant<std::unique_ptr<MysqlWorkSession>, WorkError> Open(
      const ConnectOptions& options, std::shared_ptr<FinishMemory> memory,
      std::shared_ptr<Shared> shared);
  ~MysqlWorkSession() override;

  void Announce(const std::vector<Statement>& statements, bool prepare) override;
  std::optional<WorkError> Start(const Gid& gid, const StartOptions& options) override;
  std::variant<ResultSet, WorkError> Execute(const std::string& sql,
                                             const std::vector<Value>& parameters,
                                             bool keep_on_error) override;
  Result<StatementResult> ExecuteStreamed(const Statement& statement, RowSink& sink) override;
  PrepareAnswer Prepare() override;
  // A prepared branch is left alone (and true returned): only a decision ends it.
  bool Rollback() override;
  // Returns when the server has received the request. Execute waits for a Cancel in progress, for
  // at most connect_timeout, so that the Cancel can't hit the next statement.
  void Cancel() override;
  std::string SessionId() const override { return std::to_string(facts().connection_id); }
  bool AttachedWhenPrepared() const override;
  FinishAnswer FinishPrepared(Decision decision, const Evidence& evidence,
                              JournalState journal) override;

  const ServerFacts& facts() const { return connection_->facts(); }

 private:
  enum class State {
    kIdle,      // No branch.
    kActive,    // Between XA START and the end.
    kPrepared,  // Prepared and attached to this session.
  };
  // The first failure, after which the branch can only roll back.
  struct FirstFailure {
    std::string code;
    std::string detail;
  };

  struct Announced {
    const std::vector<Statement>* statements = nullptr;
    bool prepare = false;
  };
  // The part of the announced work that Start has run.
  struct Ahead {
    std::chrono::steady_clock::time_point begun;
    size_t statements = 0;
    size_t answered = 0;
    // Start reached the prepare step: the branch is prepared unless there is an error.
    bool prepare = false;
    Progress progress;
  };

  MysqlWorkSession(const ConnectOptions& options, std::unique_ptr<Connection> connection,
                   std::shared_ptr<FinishMemory> memory, std::shared_ptr<Shared> shared);

  // Enables Cancel during its lifetime. The destructor waits for a Cancel in progress.
  class Executing {
   public:
    explicit Executing(MysqlWorkSession& session) : session_(session) {
      session_.SetExecuting(true);
    }
    ~Executing() { session_.SetExecuting(false); }
    Executing(const Executing&) = delete;
    Executing& operator=(const Executing&) = delete;

   private:
    MysqlWorkSession& session_;
  };
  void SetExecuting(bool executing) EXCLUDES(cancel_mutex_);
  // Whether the last execution was sent a Cancel.
  bool WasCancelled() EXCLUDES(cancel_mutex_);

  // In work_ahead.cc.
  bool MaySendAhead(const Announced& work, const StartOptions& options) const;
  // If it returns no error and leaves `ahead_` unset, no branch has begun.
  std::optional<WorkError> StartAhead(const Announced& work, const StartOptions& options);
  std::variant<ResultSet, WorkError> ExecuteAhead(Ahead& ahead, const std::string& sql);
  // Like CheckEffects, for a branch that is already prepared.
  std::optional<WorkError> CheckPreparedEffects(const std::string& sql,
                                                std::chrono::steady_clock::time_point begun);

  // Clears the state that the last branch has left, and sets the timeouts of the next.
  std::optional<WorkError> ReadySession(const StartOptions& options);
  std::optional<SqlError> SetCharacteristics(const StartOptions& options);
  WorkError StartFailed(const SqlError& error) const;
  std::optional<WorkError> SetUp(const std::string& defaults_before);
  // Abandons the session if another server is now known to be the resource's primary.
  std::optional<WorkError> RetireIfDemoted();
  // Like ToWorkError, and abandons the session if the error comes from a demoted server.
  WorkError ErrorOf(const SqlError& error, const std::string& what);
  void DisableStatementCache();
  void Park();
  void Unpark();
  void Beat();
  // As RunStatement, and makes room if the server's limit of prepared statements is reached.
  std::variant<StatementSuccess, StatementFailure> Send(const std::string& sql,
                                                        const std::vector<Value>& parameters,
                                                        RowSink& sink, bool may_interrupt);
  WorkError TooLarge(const std::string& sql, bool keep_on_error, const std::string& why);
  // Runs one statement with all its checks. With `may_interrupt`, the statement is cancelled on the
  // server when the sink rejects further rows, and may then be undone.
  std::variant<StatementSuccess, WorkError> Perform(const std::string& sql,
                                                    const std::vector<Value>& parameters,
                                                    bool keep_on_error, RowSink& sink,
                                                    bool may_interrupt);
  // Returns an error if the statement must not be sent; otherwise readies the session for it.
  std::optional<WorkError> Refuse(const std::string& sql, bool keep_on_error);
  // Sets a savepoint if the server would not undo the statement itself; *savepoint reports that.
  std::optional<WorkError> SetSavepointIfNeeded(const std::string& sql, bool keep_on_error,
                                                bool* savepoint);
  // Handles a failed statement, and undoes it if keep_on_error is set and that is possible.
  WorkError Failed(const std::string& sql, const StatementFailure& failure, bool keep_on_error,
                   bool savepoint);
  // Checks a successful statement for effects that must not persist.
  std::optional<WorkError> CheckEffects(const std::string& sql,
                                        std::chrono::steady_clock::time_point begun);
  // Call right after a rollback. Fails if the statement wrote to a non-transactional table.
  std::optional<WorkError> RefuseNontransactionalWrites(
      const std::string& sql, std::chrono::steady_clock::time_point begun);
  WorkError StatementFailed(const std::string& sql, WorkError error, bool dooms);
  // Ends the branch's use of the session, which is then free for another.
  void BranchOver();
  std::optional<WorkError> Begin(const StartOptions& options);
  bool TakesRows() const;  // See CurrentServer::takes_rows.
  std::vector<std::string> StepsToPrepare(const std::string& anchor);
  std::optional<WorkError> EndAndPrepare();
  PrepareAnswer VoteNo(WorkError error);
  std::string LiteralOf() const;
  Evidence EvidenceOf(const std::string& gtid) const;  // Of a vote.

  const ConnectOptions options_;  // Before identity_, which refers to it.
  std::unique_ptr<Connection> connection_;
  IdentityReader identity_;
  // Shared with the resource; either may outlive the other.
  const std::shared_ptr<FinishMemory> memory_;
  Evidence evidence_;  // The server's name, and the witness flag.
  const std::shared_ptr<Shared> shared_;
  const uint64_t demotions_;   // Of CurrentServer, before this session found the server writable.
  std::optional<int> parked_;  // Its socket, while PreparedQuota has it.

  State state_ = State::kIdle;
  Gid gid_;
  bool read_only_ = false;
  bool must_not_write_ = false;
  bool has_written_ = false;  // A statement of the branch has reported affected rows.
  bool ordered_ = false;
  bool snapshot_ = false;
  std::optional<FirstFailure> first_failure_;
  SessionTimeouts timeouts_;
  LoginDefaults defaults_;
  Leftovers leftovers_;
  Routines routines_;  // After connection_, on which they are prepared.
  Announced announced_;
  std::optional<Ahead> ahead_;

  Mutex cancel_mutex_;
  bool executing_ GUARDED_BY(cancel_mutex_) = false;
  bool cancelled_ GUARDED_BY(cancel_mutex_) = false;

  // Each public method that uses the connection pauses it.
  Heartbeat heartbeat_{*connection_, [this] { Beat(); }};
};

}  // namespace assent::adapters::mysql
