// Classifies the errors of MySQL and MariaDB according to proto/database_errors.toml.
#pragma once

#include <optional>
#include <string>

#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

// The error numbers that callers test for.
inline constexpr int kErNoSuchThread = 1094;
inline constexpr int kErKillDenied = 1095;
inline constexpr int kErTableAccessDenied = 1142;
inline constexpr int kErNoSuchTable = 1146;
inline constexpr int kErSpecificAccessDenied = 1227;
inline constexpr int kErNoSuchPrepared = 1243;
inline constexpr int kErOptionPrevents = 1290;
inline constexpr int kErQueryInterrupted = 1317;
inline constexpr int kErXaNota = 1397;
inline constexpr int kErXaRmerr = 1401;
inline constexpr int kErXaRbrollback = 1402;
inline constexpr int kErXaRecoverPrivilege = 1401;  // MySQL: XA RECOVER without XA_RECOVER_ADMIN.
inline constexpr int kErTooManyPrepared = 1461;
inline constexpr int kErPrepareAgain = 1615;
inline constexpr int kErNoSuchQuery = 1957;  // MariaDB.
inline constexpr int kErLockNowait = 3572;   // MySQL.

enum class Flavour { kMysql, kMariadb };

// An error as the server or the client library reported it.
struct SqlError {
  int number = 0;  // 0: a client-side error, or an exception.
  std::string state;
  std::string message;
};

// The server's error for a cancelled statement.
inline SqlError Interrupted() {
  return {.number = kErQueryInterrupted,
          .state = "70100",
          .message = "Query execution was interrupted"};
}

// "1397/XAE04"; empty for number 0.
std::string CodeOf(const SqlError& error);
// "Unknown table (1146/42S02)".
std::string TextOf(const SqlError& error);

// The connection is no longer usable.
bool MeansConnectionLost(const SqlError& error);

// The server as a whole is read-only, as opposed to the transaction.
bool MeansReadOnlyServer(const SqlError& error);

// The statement gave up waiting for a lock.
bool MeansLockWaitExpired(const SqlError& error);

// The server has rolled back the whole branch, not only the statement. With
// innodb_rollback_on_timeout a lock time-out does that too.
bool EndsBranch(const SqlError& error, bool rollback_on_timeout);

// Why a statement, or an XA operation before the vote, failed.
Cause CauseOf(const SqlError& error);
WorkError ToWorkError(const SqlError& error, std::string what);

// Classifies an error of XA COMMIT or XA ROLLBACK on a prepared branch. Returns nullopt for
// XAER_NOTA and XAER_RMERR, which need further checks (finish.h).
std::optional<FinishAnswer> ClassifyFinish(Flavour flavour, Decision decision,
                                           const SqlError& error);

}  // namespace assent::adapters::mysql
