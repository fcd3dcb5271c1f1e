// Guards an application's connection during one branch: calls the driver integration, if there is
// one, and detects that the connection has left the branch.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "assent/v1/common.pb.h"
#include "base/types/database_errors.h"
#include "client/app_session.h"
#include "client/internal/drivers/sessions.h"

namespace assent::client::internal {

// Not thread-safe. The constructor's arguments outlive it.
class SessionWatch {
 public:
  SessionWatch(const AppSession& session, const v1::BranchStatements& statements)
      : session_(session), statements_(statements) {}
  ~SessionWatch();
  SessionWatch(const SessionWatch&) = delete;
  SessionWatch& operator=(const SessionWatch&) = delete;

  // As of SessionGuard. Seal and Release do nothing when repeated.
  std::optional<WorkError> Admit();
  std::optional<WorkError> Seal();
  void Release();

  void AdjustBegin(std::vector<std::string>* statements) const;
  void AdjustPrepare(std::vector<std::string>* statements) const;
  // The part of AdjustPrepare that also applies to a one-phase commit.
  void AdjustEnd(std::vector<std::string>* statements) const;
  std::optional<WorkError> Begun();
  void FinishEnded(const Status& status);
  void PrepareEnded(const SessionEnd& end);
  // The commit of a local transaction has returned. After an error, the session is rolled back.
  void LocalCommitEnded(const Status& status);
  // PostgreSQL refused the statement because an earlier one had failed the transaction.
  bool HadFailed(const Status& status) const;
  // Rolls back work that is not prepared.
  void Abandon();
  // The same without the checks.
  void SendAbandon();
  // Classifies the status of the session's last statement.
  bool Has(database_errors::Condition condition, database_errors::Phase phase,
           const Status& status) const;

  // Runs one of the checks of BranchStatements.
  void Check(const std::string& sql);
  void NoteDemotion(const Status& status);
  // The server is not the primary, so Release closes the connection.
  bool demoted() const { return demoted_; }

  // The connection left the branch, so its statements may have been committed locally.
  bool escaped() const { return escaped_; }
  // Nothing has happened that forbids the reuse of the connection.
  bool is_sound() const { return !escaped_ && !demoted_ && !abandon_failed_; }

 private:
  const v1::BranchSteps& steps() const { return statements_.steps(); }
  bool has_trap() const {
    return session_.guard() != nullptr && session_.guard()->needs_commit_trap();
  }
  void Inspect(const Status& status);
  void Unclaim();

  const AppSession& session_;
  const v1::BranchStatements& statements_;
  const void* claimed_ = nullptr;
  bool admitted_ = false;
  bool sealed_ = false;
  bool in_branch_ = false;       // Begun, and libassent has sent nothing that ends it.
  bool check_committed_ = true;  // False once our own PREPARE may have made the settings permanent.
  bool escaped_ = false;
  bool checks_at_begin_ = false;
  bool demoted_ = false;
  bool abandon_failed_ = false;
};

}  // namespace assent::client::internal
