// Classifies PostgreSQL's errors according to proto/database_errors.toml.
#pragma once

#include <string_view>

#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

// True if the server has ended the session that reports this SQLSTATE.
bool EndsSession(std::string_view code);

// A statement of the branch, BEGIN, or COMMIT of a branch that only read.
Cause CauseOfStatement(std::string_view code, std::string_view message);

// PREPARE TRANSACTION.
Cause CauseOfPrepare(std::string_view code, std::string_view message);

// The SQLSTATE in libpq's message for a refused connection, if the server sent one and libpq is
// verbose ("FATAL:  28P01: ..."). Servers translate the rest of the message.
std::string_view CodeInMessage(std::string_view message);
// A refused connection. If neither code nor text identifies the cause, it is kUnavailable: retry.
Cause CauseOfConnect(std::string_view message);

// What to do about a failed COMMIT PREPARED or ROLLBACK PREPARED.
enum class FinishReply {
  kAbsent,          // 42704: only evidence can establish the outcome.
  kAskAgain,        // Busy, cancelled or out of resources; also any unexpected error.
  kUncleanSession,  // This session is inside a transaction: open another.
  kReadOnlyServer,  // 25006: a standby.
  kRefused,         // Missing privilege, or another database: an administrator must act.
};
FinishReply ReplyOfFinish(std::string_view code);

}  // namespace assent::adapters::postgres
