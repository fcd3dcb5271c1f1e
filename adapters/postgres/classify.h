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

// The SQLSTATE in what libpq says of a refused connection, where the server gave one and libpq was
// asked to be verbose ("FATAL:  28P01: ..."). Servers translate the rest.
std::string_view CodeInMessage(std::string_view message);
// A connection that was refused. What neither code nor text settles is kUnavailable: try again.
Cause CauseOfConnect(std::string_view message);

// What to do about a failed COMMIT PREPARED or ROLLBACK PREPARED.
enum class FinishReply {
  kAbsent,          // 42704: a question, which only evidence answers.
  kAskAgain,        // Busy, cancelled, out of resources; also everything nobody foresaw.
  kUncleanSession,  // This session can't do it (it is inside a transaction): open another.
  kReadOnlyServer,  // 25006: a standby.
  kRefused,         // Missing privilege, or another database: an administrator must act.
};
FinishReply ReplyOfFinish(std::string_view code);

}  // namespace assent::adapters::postgres
