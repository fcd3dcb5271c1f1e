// The interface between libassent and a driver integration, such as client/pqxx.h.
#pragma once

#include <cstdint>
#include <exception>
#include <optional>
#include <string>
#include <vector>

#include "client/outcome.h"

namespace assent::client {

enum class Dialect : uint8_t { kPostgres, kMysql };  // kMysql includes MariaDB.

// A database error with the BranchCause that its code stands for.
WorkError PostgresError(const std::string& sqlstate, const std::string& message);
WorkError MysqlError(int number, const std::string& sqlstate, const std::string& message);
// A call that is not allowed on an enlisted connection.
WorkError MisuseError(const std::string& message);
// The error of SessionGuard::Seal after a rollback across a call.
WorkError RollbackAcrossCallError();

// For each branch libassent calls Admit, and if that succeeds Seal and Release, once each.
// Admit, Seal and Release may throw the driver's exceptions.
class SessionGuard {
 public:
  virtual ~SessionGuard() = default;

  // Identifies the driver's connection, so that it can't be enlisted twice.
  virtual const void* connection() const = 0;
  // Runs a statement of libassent. Returns the first field of the result, or throws.
  virtual std::string Execute(const std::string& sql) = 0;
  // Runs SAVEPOINT, ROLLBACK TO or RELEASE for a nested scope. After an error, returns the first
  // reason that the work can't be committed.
  virtual std::optional<WorkError> RunSavepointStatement(const std::string& sql);
  // Translates an exception of this driver. Returns nothing for other exceptions.
  virtual std::optional<WorkError> Classify(const std::exception& error) const = 0;

  // Before the branch begins. Returns the reason if the connection is refused.
  virtual std::optional<WorkError> Admit() = 0;
  // Ends the application's work. Returns the reason if the work must not be committed.
  virtual std::optional<WorkError> Seal() = 0;
  // Leaves the connection usable or closed.
  virtual void Release() = 0;
  // After Release, if the server is not the primary: no pool may reuse the connection.
  virtual void Close() {}

  // Add to the statements that begin and prepare the branch.
  virtual void AdjustBegin(std::vector<std::string>*) const {}
  virtual void AdjustPrepare(std::vector<std::string>*) const {}
  // Whether the server must refuse a COMMIT of the application. Execute then receives texts with
  // several statements.
  virtual bool needs_commit_trap() const { return false; }

  // These steps of the branch have succeeded. Begun may fail like Admit.
  virtual std::optional<WorkError> Begun() { return std::nullopt; }
  virtual void Prepared() {}
  virtual void Ended() {}

  // Between the calls on a parked session, which refuses the application's statements then.
  // RunSavepointStatement still works, and Seal may follow. Suspend fails like Seal. With `undo`,
  // the call will be rolled back, so it ignores a statement's error unless that is transient.
  virtual std::optional<WorkError> Suspend(bool /*undo*/) { return std::nullopt; }
  virtual void Resume() {}

  // A call to another service starts. Seal must fail after a rollback to a savepoint that exists
  // now, because the call would still commit. Returns the reason if the guard can't ensure that.
  // Any thread may call it. It may throw the driver's exceptions.
  virtual std::optional<WorkError> NoteCall() { return std::nullopt; }

  // Whether the branch reads from a snapshot that was taken when it began.
  virtual bool has_snapshot() const { return false; }
  virtual std::optional<Dialect> dialect() const { return std::nullopt; }
  // If it returns a value, the guard supports AppSession::ReadPositions with this count.
  virtual std::optional<uint64_t> warnings() const { return std::nullopt; }
};

}  // namespace assent::client
