// MariaDB writes XA COMMIT and XA ROLLBACK to its binary log before InnoDB executes them, and does
// not replay them after a crash (MDEV-21469). The branch is then prepared again, and logging its
// end a second time would stop every replica.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "adapters/mysql/connection/connection.h"
#include "base/clock.h"
#include "base/mutex.h"

namespace assent::adapters::mysql {

// The last event of a branch among those that shortly precede the server's start.
enum class Logged : uint8_t {
  kUnknown,  // The server has no log, or not all of it can be read (BINLOG MONITOR).
  kNothing,
  kPrepare,
  kCommit,
  kRollback,
};
inline bool IsEnding(Logged logged) {
  return logged == Logged::kCommit || logged == Logged::kRollback;
}

struct LogTail {
  std::map<std::string, Logged> events;  // By XID.
  Logged others = Logged::kUnknown;
};

// Thread-safe.
class LoggedEndings {
 public:
  // The first call in a run of the server reads the log. UNAVAILABLE: another session is doing so,
  // or the connection is lost.
  Result<Logged> Of(Connection& connection, std::string_view gtrid, std::string_view bqual);

 private:
  Mutex mutex_;
  bool reading_ GUARDED_BY(mutex_) = false;
  std::string instance_ GUARDED_BY(mutex_);  // As in ServerFacts.
  MonotonicTime expires_ GUARDED_BY(mutex_){};
  LogTail tail_ GUARDED_BY(mutex_);
};

// Runs the statement without logging it if this user may (BINLOG ADMIN), and otherwise as usual.
std::optional<SqlError> RunUnlogged(Connection& connection, const std::string& sql);

// Whether this user has both privileges.
bool MayAvoidDuplicateEndings(Connection& connection);

}  // namespace assent::adapters::mysql
