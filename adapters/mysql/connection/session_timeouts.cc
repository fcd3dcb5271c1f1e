#include "adapters/mysql/connection/session_timeouts.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace assent::adapters::mysql {
namespace {

// For row locks, and for metadata locks such as those of a concurrent ALTER TABLE.
std::string LockAssignments(const Login& login, const StartOptions& options) {
  const auto seconds = [&options](int64_t own) {
    if (!options.lock_timeout) return std::to_string(own);
    constexpr int64_t kSecondsMax = 31'536'000;  // The greatest lock_wait_timeout.
    const auto asked =
        std::clamp<int64_t>((options.lock_timeout->count() + 999) / 1000, 1, kSecondsMax);
    return std::to_string(options.lock_timeout_is_cap ? std::min(own, asked) : asked);
  };
  return "innodb_lock_wait_timeout=" + seconds(login.row_lock_seconds) +
         ", lock_wait_timeout=" + seconds(login.metadata_lock_seconds);
}

}  // namespace

std::string IdleTimeoutAssignments(const ServerFacts& facts, std::chrono::seconds limit) {
  const std::string seconds = std::to_string(limit.count());
  std::string sql = "wait_timeout=" + seconds + ", net_write_timeout=" + seconds;
  if (facts.flavour == Flavour::kMariadb) {  // In a transaction, these replace wait_timeout.
    sql +=
        ", idle_transaction_timeout=0, idle_write_transaction_timeout=0, "
        "idle_readonly_transaction_timeout=0";
  }
  return sql;
}

std::optional<SqlError> SessionTimeouts::Apply(Connection& connection, const StartOptions& options,
                                               std::chrono::milliseconds statement_timeout) {
  deadline_ = options.deadline;
  if (locks_.empty()) locks_ = LockAssignments(connection.login(), {});
  std::string locks = LockAssignments(connection.login(), options);
  const bool limited = statement_timeout.count() > 0;
  if (locks == locks_ && limited == statement_timeout_set_ && !idle_timeout_lifted_)
    return std::nullopt;
  std::string sql = "SET SESSION " + locks;
  if (idle_timeout_lifted_) sql += ", " + IdleTimeoutAssignments(connection.facts());
  if (limited) {
    const std::string ms = std::to_string(statement_timeout.count());
    // MySQL's setting limits only SELECT; other statements have the connection's read timeout.
    sql += connection.facts().flavour == Flavour::kMariadb ? ", max_statement_time=" + ms + "e-3"
                                                           : ", max_execution_time=" + ms;
  }
  if (auto error = connection.Run(sql)) return error;
  locks_ = std::move(locks);
  statement_timeout_set_ = limited;
  idle_timeout_lifted_ = false;
  return std::nullopt;
}

std::optional<SqlError> SessionTimeouts::LiftForPrepare(Connection& connection) {
  if (!statement_timeout_set_ || connection.facts().flavour != Flavour::kMariadb)
    return std::nullopt;
  statement_timeout_set_ = false;
  return connection.Run("SET SESSION max_statement_time=0");
}

std::optional<SqlError> SessionTimeouts::LiftForStream(Connection& connection) {
  using std::chrono::seconds;
  idle_timeout_lifted_ = true;
  const auto now = std::chrono::steady_clock::now();
  const auto remaining =
      std::chrono::ceil<seconds>(deadline_.value_or(now + std::chrono::hours(1)) - now);
  return connection.Run("SET SESSION " +
                        IdleTimeoutAssignments(connection.facts(), std::max(remaining, seconds(0)) +
                                                                       kSessionIdleTimeout));
}

}  // namespace assent::adapters::mysql
