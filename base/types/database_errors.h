// Code generated from proto/database_errors.toml. DO NOT EDIT.
// Classifies database errors. A code is "SQLSTATE", "number/SQLSTATE", "number" or empty.
// clang-format off
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/types/branch_words.h"

namespace assent::database_errors {

using branch::Cause;

enum class Phase : uint8_t {
  kConnect = 1,  // Opening a connection.
  kStatement = 2,  // Beginning a branch, working in it, or abandoning it.
  kPrepare = 4,  // Preparing a branch.
  kCommit = 8,  // Committing a branch in one phase.
  kFinish = 16,  // Committing or rolling back a prepared branch.
};

enum class Condition : uint8_t {
  kBranchLeft,  // The session is no longer in its XA branch.
  kBranchMissing,  // No such prepared branch, or a busy one. Its outcome is unknown.
  kBranchRolledBack,  // The XA branch has failed, not only the statement.
  kCancelled,  // The server has interrupted the statement.
  kCommitInterrupted,  // It may be prepared. A crash can undo its rollback.
  kCommitRejected,  // COMMIT has rolled back. Any other error may follow a commit.
  kFinishRefused,  // An administrator must act before the branch can be finished.
  kInTransaction,  // The session is in another transaction.
  kLockWaitExpired,  // With innodb_rollback_on_timeout, this ends the XA branch.
  kPreparedRolledBack,  // The server has rolled back the prepared XA branch.
  kReadOnlyServer,  // The whole server is read-only, not only the transaction.
  kSessionEnded,  // The connection is unusable.
};

template <typename Value>
struct Named {
  std::string_view name;
  Value value;
};

inline constexpr Named<Phase> kPhases[] = {
    {"CONNECT", Phase::kConnect},
    {"STATEMENT", Phase::kStatement},
    {"PREPARE", Phase::kPrepare},
    {"COMMIT", Phase::kCommit},
    {"FINISH", Phase::kFinish},
};

inline constexpr Named<Condition> kConditions[] = {
    {"BRANCH_LEFT", Condition::kBranchLeft},
    {"BRANCH_MISSING", Condition::kBranchMissing},
    {"BRANCH_ROLLED_BACK", Condition::kBranchRolledBack},
    {"CANCELLED", Condition::kCancelled},
    {"COMMIT_INTERRUPTED", Condition::kCommitInterrupted},
    {"COMMIT_REJECTED", Condition::kCommitRejected},
    {"FINISH_REFUSED", Condition::kFinishRefused},
    {"IN_TRANSACTION", Condition::kInTransaction},
    {"LOCK_WAIT_EXPIRED", Condition::kLockWaitExpired},
    {"PREPARED_ROLLED_BACK", Condition::kPreparedRolledBack},
    {"READ_ONLY_SERVER", Condition::kReadOnlyServer},
    {"SESSION_ENDED", Condition::kSessionEnded},
};

namespace internal {

using Keys = std::array<std::string, 2>;

inline Keys KeysOf(std::string_view code) {
  const std::string text(code);
  const size_t slash = text.find('/');
  if (slash != std::string::npos) return {text.substr(0, slash + 1), text.substr(slash)};
  if (text.size() == 4) return {text + "/", "/"};
  return {text, text.substr(0, 2)};
}

template <typename Value>
struct Rule {
  Value result;
  std::string_view key;
  unsigned phases = 0;
  std::array<std::string_view, 3> texts;

  bool Matches(Phase phase, const Keys& keys, std::string_view message) const {
    if (key != keys[0] && key != keys[1]) return false;
    for (const std::string_view text : texts) {
      if (message.find(text) == std::string_view::npos) return false;
    }
    return (phases & static_cast<unsigned>(phase)) != 0;
  }
};

inline constexpr Rule<Cause> kCauseRules[] = {
    {Cause::kNotPrimary, "22P02", 31, {"assent: the server is not the primary"}},
    {Cause::kSerialization, "23502", 31, {"assent_guard_missing"}},
    {Cause::kNotPrimary, "", 31, {"assent: the server is not the primary"}},
    {Cause::kSerialization, "", 31, {"assent_guard_missing"}},
    {Cause::kDeadlock, "40P01", 31, {}},
    {Cause::kDeadlock, "", 31, {"deadlock detected"}},
    {Cause::kSerialization, "40001", 31, {}},
    {Cause::kSerialization, "", 31, {"could not serialize access"}},
    {Cause::kLockTimeout, "55P03", 31, {}},
    {Cause::kLockTimeout, "", 31, {"due to lock timeout"}},
    {Cause::kLockTimeout, "", 31, {"could not obtain lock on"}},
    {Cause::kTransactionFailed, "25P02", 31, {}},
    {Cause::kTransactionFailed, "", 31, {"current transaction is aborted"}},
    {Cause::kReadOnlyViolation, "25006", 31, {}},
    {Cause::kPermission, "42501", 31, {}},
    {Cause::kPermission, "", 31, {"permission denied for"}},
    {Cause::kPreparedLimit, "53200", 4, {}},
    {Cause::kPreparedLimit, "", 4, {"prepared transactions reached"}},
    {Cause::kNotPreparable, "0A000", 4, {}},
    {Cause::kNotPreparable, "", 4, {"cannot PREPARE a transaction"}},
    {Cause::kConfiguration, "55000", 4, {}},
    {Cause::kConfiguration, "", 4, {"prepared transactions are disabled"}},
    {Cause::kDuplicateGid, "42710", 4, {}},
    {Cause::kUnavailable, "", 1, {"unexpected eof"}},
    {Cause::kConfiguration, "", 1, {"certificate"}},
    {Cause::kConfiguration, "", 1, {"does not support SSL"}},
    {Cause::kConfiguration, "", 1, {"SSL error"}},
    {Cause::kConfiguration, "", 1, {"SSL is required"}},
    {Cause::kPermission, "28", 1, {}},
    {Cause::kPermission, "", 1, {"authentication failed"}},
    {Cause::kPermission, "", 1, {"no pg_hba.conf entry"}},
    {Cause::kPermission, "", 1, {"no password supplied"}},
    {Cause::kPermission, "", 1, {"is not permitted to log in"}},
    {Cause::kPermission, "", 1, {"role \"", "does not exist"}},
    {Cause::kConfiguration, "3D000", 1, {}},
    {Cause::kConfiguration, "", 1, {"database \"", "does not exist"}},
    {Cause::kUnavailable, "57P03", 31, {}},
    {Cause::kUnavailable, "", 31, {"the database system is "}},
    {Cause::kUnavailable, "53300", 31, {}},
    {Cause::kUnavailable, "", 31, {"too many clients already"}},
    {Cause::kUnavailable, "", 31, {"too many connections for"}},
    {Cause::kUnavailable, "", 31, {"connection slots are reserved"}},
    {Cause::kUnavailable, "", 1, {"Connection refused"}},
    {Cause::kUnavailable, "", 1, {"closed the connection"}},
    {Cause::kUnavailable, "", 1, {"terminating connection"}},
    {Cause::kUnavailable, "", 1, {"timeout expired"}},
    {Cause::kUnavailable, "", 1, {"SSL SYSCALL"}},
    {Cause::kUnavailable, "", 1, {"failed to resolve host"}},
    {Cause::kUnavailable, "", 1, {"session is read-only"}},
    {Cause::kUnavailable, "", 1, {"in hot standby mode"}},
    {Cause::kUnavailable, "", 1, {"target attribute"}},
    {Cause::kUnavailable, "", 31, {"Is the server running"}},
    {Cause::kUnavailable, "", 31, {"could not translate host name"}},
    {Cause::kUnavailable, "", 31, {"connection to server", "failed:", "closed the connection"}},
    {Cause::kUnavailable, "", 31, {"connection to server", "failed:", "terminating connection"}},
    {Cause::kUnavailable, "", 31, {"connection to server", "failed:", "timeout expired"}},
    {Cause::kUnavailable, "", 31, {"connection to server", "failed:", "SSL SYSCALL"}},
    {Cause::kUnavailable, "", 31, {"connection to server", "failed:", "session is read-only"}},
    {Cause::kUnavailable, "", 31, {"connection to server", "failed:", "in hot standby mode"}},
    {Cause::kConnectionLost, "08P01", 31, {"server conn crashed"}},
    {Cause::kConnectionLost, "08P01", 31, {"idle transaction timeout"}},
    {Cause::kConnectionLost, "", 31, {"server conn crashed"}},
    {Cause::kConnectionLost, "", 31, {"idle transaction timeout"}},
    {Cause::kUnavailable, "08P01", 31, {"query_wait_timeout"}},
    {Cause::kUnavailable, "08P01", 31, {"client_login_timeout"}},
    {Cause::kUnavailable, "08P01", 31, {"no more connections allowed"}},
    {Cause::kUnavailable, "08P01", 31, {"server login has been failing"}},
    {Cause::kUnavailable, "08P01", 31, {"pgbouncer cannot connect to server"}},
    {Cause::kUnavailable, "", 31, {"query_wait_timeout"}},
    {Cause::kUnavailable, "", 31, {"client_login_timeout"}},
    {Cause::kUnavailable, "", 31, {"no more connections allowed"}},
    {Cause::kUnavailable, "", 31, {"server login has been failing"}},
    {Cause::kUnavailable, "", 31, {"pgbouncer cannot connect to server"}},
    {Cause::kPermission, "08P01", 1, {"authentication failed"}},
    {Cause::kStatementFailed, "08P01", 31, {}},
    {Cause::kConnectionLost, "08", 31, {}},
    {Cause::kConnectionLost, "", 31, {"server closed the connection unexpectedly"}},
    {Cause::kConnectionLost, "", 31, {"client encoding: not connected"}},
    {Cause::kConnectionLost, "57P01", 31, {}},
    {Cause::kConnectionLost, "", 31, {"terminating connection due to"}},
    {Cause::kConnectionLost, "57P02", 31, {}},
    {Cause::kConnectionLost, "57P04", 31, {}},
    {Cause::kConnectionLost, "57P05", 31, {}},
    {Cause::kConnectionLost, "25P03", 31, {}},
    {Cause::kConnectionLost, "25P04", 31, {}},
    {Cause::kNotPrimary, "1231/", 31, {"assent: the server is not the primary"}},
    {Cause::kSerialization, "1048/", 31, {"assent_guard_missing"}},
    {Cause::kDeadlock, "1213/", 31, {}},
    {Cause::kDeadlock, "", 31, {"Deadlock found when trying to get lock"}},
    {Cause::kDeadlock, "1614/", 31, {}},
    {Cause::kDeadlock, "", 31, {"XA_RBDEADLOCK"}},
    {Cause::kDeadlock, "1399/", 31, {"ROLLBACK ONLY"}},
    {Cause::kSerialization, "1020/", 31, {}},
    {Cause::kSerialization, "", 31, {"Record has changed since last read"}},
    {Cause::kSerialization, "1412/", 31, {}},
    {Cause::kSerialization, "", 31, {"Table definition has changed"}},
    {Cause::kSerialization, "2057/", 31, {}},
    {Cause::kSerialization, "3101/", 31, {}},
    {Cause::kLockTimeout, "1205/", 31, {}},
    {Cause::kLockTimeout, "", 31, {"Lock wait timeout exceeded"}},
    {Cause::kLockTimeout, "1613/", 31, {}},
    {Cause::kLockTimeout, "", 31, {"XA_RBTIMEOUT"}},
    {Cause::kLockTimeout, "3572/", 31, {}},
    {Cause::kTransactionFailed, "1402/", 31, {}},
    {Cause::kDuplicateGid, "1440/", 31, {}},
    {Cause::kStatementFailed, "/42S02", 31, {}},
    {Cause::kNotPreparable, "4091/", 31, {}},
    {Cause::kMisuse, "1397/", 31, {}},
    {Cause::kMisuse, "1398/", 31, {}},
    {Cause::kMisuse, "1399/", 31, {}},
    {Cause::kMisuse, "1400/", 31, {}},
    {Cause::kMisuse, "1568/", 31, {}},
    {Cause::kReadOnlyViolation, "1792/", 31, {}},
    {Cause::kNotPrimary, "1290/", 31, {"read-only"}},
    {Cause::kNotPrimary, "", 31, {"running with the --", "read-only"}},
    {Cause::kNotPrimary, "1836/", 31, {}},
    {Cause::kNotPrimary, "", 31, {"Running in read-only mode"}},
    {Cause::kPermission, "1044/", 31, {}},
    {Cause::kPermission, "1142/", 31, {}},
    {Cause::kPermission, "1143/", 31, {}},
    {Cause::kPermission, "1227/", 31, {}},
    {Cause::kPermission, "1370/", 31, {}},
    {Cause::kPermission, "1401/", 31, {}},
    {Cause::kPermission, "1045/", 31, {}},
    {Cause::kPermission, "1698/", 31, {}},
    {Cause::kPermission, "1862/", 31, {}},
    {Cause::kPermission, "1129/", 31, {}},
    {Cause::kPermission, "1130/", 31, {}},
    {Cause::kPermission, "1524/", 31, {}},
    {Cause::kPermission, "3118/", 31, {}},
    {Cause::kPermission, "4151/", 31, {}},
    {Cause::kConfiguration, "1049/", 31, {}},
    {Cause::kConfiguration, "1251/", 31, {}},
    {Cause::kConfiguration, "2059/", 31, {}},
    {Cause::kConnectionLost, "2026/", 31, {"unexpected eof"}},
    {Cause::kConnectionLost, "2026/", 31, {"reset by peer"}},
    {Cause::kConnectionLost, "2026/", 31, {"Broken pipe"}},
    {Cause::kConnectionLost, "2026/", 31, {"non-properly terminated"}},
    {Cause::kConfiguration, "2026/", 31, {}},
    {Cause::kUnavailable, "1040/", 31, {}},
    {Cause::kUnavailable, "", 31, {"Too many connections"}},
    {Cause::kUnavailable, "1203/", 31, {}},
    {Cause::kUnavailable, "1226/", 31, {}},
    {Cause::kUnavailable, "3032/", 31, {}},
    {Cause::kUnavailable, "", 31, {"currently in offline mode"}},
    {Cause::kUnavailable, "2002/", 31, {}},
    {Cause::kUnavailable, "", 31, {"Can't connect to", "server through socket"}},
    {Cause::kUnavailable, "2003/", 31, {}},
    {Cause::kUnavailable, "", 31, {"Can't connect to", "server on '"}},
    {Cause::kUnavailable, "2005/", 31, {}},
    {Cause::kUnavailable, "", 31, {"server host '"}},
    {Cause::kUnavailable, "", 31, {"server at 'handshake"}},
    {Cause::kUnavailable, "", 31, {"reading initial communication packet"}},
    {Cause::kUnavailable, "", 31, {"reading authorization packet"}},
    {Cause::kConnectionLost, "1053/", 31, {}},
    {Cause::kConnectionLost, "", 31, {"Server shutdown in progress"}},
    {Cause::kConnectionLost, "1158/", 31, {}},
    {Cause::kConnectionLost, "1159/", 31, {}},
    {Cause::kConnectionLost, "1160/", 31, {}},
    {Cause::kConnectionLost, "1161/", 31, {}},
    {Cause::kConnectionLost, "1184/", 31, {}},
    {Cause::kConnectionLost, "1927/", 31, {}},
    {Cause::kConnectionLost, "3169/", 31, {}},
    {Cause::kConnectionLost, "", 31, {"Connection was killed"}},
    {Cause::kConnectionLost, "2006/", 31, {}},
    {Cause::kConnectionLost, "", 31, {"erver has gone away"}},
    {Cause::kConnectionLost, "2013/", 31, {}},
    {Cause::kConnectionLost, "2055/", 31, {}},
    {Cause::kConnectionLost, "", 31, {"server during query"}},
    {Cause::kConnectionLost, "2012/", 31, {}},
    {Cause::kConnectionLost, "2027/", 31, {}},
    {Cause::kConnectionLost, "4031/", 31, {}},
    {Cause::kStatementFailed, "1153/", 31, {}},
    {Cause::kSerialization, "/40001", 31, {}},
    {Cause::kStatementFailed, "1644/", 31, {}},
    {Cause::kConnectionLost, "/08000", 31, {}},
    {Cause::kConnectionLost, "/08S01", 31, {}},
    {Cause::kConnectionLost, "25S03", 31, {}},
};

inline constexpr Rule<Condition> kConditionRules[] = {
    {Condition::kBranchMissing, "42704", 16, {}},
    {Condition::kBranchMissing, "", 16, {"transaction with identifier", "does not exist"}},
    {Condition::kBranchMissing, "55000", 16, {}},
    {Condition::kBranchMissing, "", 16, {"transaction with identifier", "is busy"}},
    {Condition::kCancelled, "57014", 31, {}},
    {Condition::kCommitRejected, "23", 8, {}},
    {Condition::kCommitRejected, "P0", 8, {}},
    {Condition::kCommitRejected, "40001", 8, {}},
    {Condition::kCommitRejected, "40P01", 8, {}},
    {Condition::kFinishRefused, "42501", 16, {}},
    {Condition::kFinishRefused, "0A000", 16, {}},
    {Condition::kInTransaction, "25001", 31, {}},
    {Condition::kInTransaction, "25P02", 16, {}},
    {Condition::kReadOnlyServer, "25006", 16, {}},
    {Condition::kSessionEnded, "08000", 31, {}},
    {Condition::kSessionEnded, "08001", 31, {}},
    {Condition::kSessionEnded, "08003", 31, {}},
    {Condition::kSessionEnded, "08004", 31, {}},
    {Condition::kSessionEnded, "08006", 31, {}},
    {Condition::kSessionEnded, "08007", 31, {}},
    {Condition::kSessionEnded, "25P03", 31, {}},
    {Condition::kSessionEnded, "25P04", 31, {}},
    {Condition::kSessionEnded, "57P01", 31, {}},
    {Condition::kSessionEnded, "57P02", 31, {}},
    {Condition::kSessionEnded, "57P03", 31, {}},
    {Condition::kSessionEnded, "57P04", 31, {}},
    {Condition::kSessionEnded, "57P05", 31, {}},
    {Condition::kBranchLeft, "1399/", 31, {"NON-EXISTING"}},
    {Condition::kBranchLeft, "", 31, {"NON-EXISTING"}},
    {Condition::kBranchMissing, "1397/", 16, {}},
    {Condition::kBranchMissing, "", 16, {"XAER_NOTA"}},
    {Condition::kBranchRolledBack, "1020/", 31, {}},
    {Condition::kBranchRolledBack, "1206/", 31, {}},
    {Condition::kBranchRolledBack, "1213/", 31, {}},
    {Condition::kBranchRolledBack, "1402/", 31, {}},
    {Condition::kBranchRolledBack, "1412/", 31, {}},
    {Condition::kBranchRolledBack, "1613/", 31, {}},
    {Condition::kBranchRolledBack, "1614/", 31, {}},
    {Condition::kBranchRolledBack, "2057/", 31, {}},
    {Condition::kBranchRolledBack, "1399/", 31, {"ROLLBACK ONLY"}},
    {Condition::kCancelled, "1317/", 31, {}},
    {Condition::kCancelled, "/70100", 31, {}},
    {Condition::kCommitInterrupted, "1180/", 8, {}},
    {Condition::kCommitInterrupted, "1317/", 8, {}},
    {Condition::kCommitInterrupted, "1969/", 8, {}},
    {Condition::kFinishRefused, "1044/", 16, {}},
    {Condition::kFinishRefused, "1045/", 16, {}},
    {Condition::kFinishRefused, "1142/", 16, {}},
    {Condition::kFinishRefused, "1143/", 16, {}},
    {Condition::kFinishRefused, "1227/", 16, {}},
    {Condition::kInTransaction, "1400/", 31, {}},
    {Condition::kInTransaction, "1568/", 31, {}},
    {Condition::kInTransaction, "1399/", 16, {}},
    {Condition::kLockWaitExpired, "1205/", 31, {}},
    {Condition::kPreparedRolledBack, "1402/", 16, {}},
    {Condition::kPreparedRolledBack, "1613/", 16, {}},
    {Condition::kPreparedRolledBack, "1614/", 16, {}},
    {Condition::kPreparedRolledBack, "", 16, {"XA_RB"}},
    {Condition::kReadOnlyServer, "1836/", 31, {}},
    {Condition::kReadOnlyServer, "1290/", 31, {"read-only"}},
    {Condition::kReadOnlyServer, "1290/", 16, {}},
    {Condition::kSessionEnded, "1053/", 31, {}},
    {Condition::kSessionEnded, "1158/", 31, {}},
    {Condition::kSessionEnded, "1159/", 31, {}},
    {Condition::kSessionEnded, "1160/", 31, {}},
    {Condition::kSessionEnded, "1161/", 31, {}},
    {Condition::kSessionEnded, "1184/", 31, {}},
    {Condition::kSessionEnded, "1927/", 31, {}},
    {Condition::kSessionEnded, "2002/", 31, {}},
    {Condition::kSessionEnded, "2003/", 31, {}},
    {Condition::kSessionEnded, "2005/", 31, {}},
    {Condition::kSessionEnded, "2006/", 31, {}},
    {Condition::kSessionEnded, "2012/", 31, {}},
    {Condition::kSessionEnded, "2013/", 31, {}},
    {Condition::kSessionEnded, "2014/", 31, {}},
    {Condition::kSessionEnded, "2026/", 31, {}},
    {Condition::kSessionEnded, "2027/", 31, {}},
    {Condition::kSessionEnded, "2055/", 31, {}},
    {Condition::kSessionEnded, "3169/", 31, {}},
    {Condition::kSessionEnded, "4031/", 31, {}},
    {Condition::kCancelled, "70100", 31, {}},
    {Condition::kCommitInterrupted, "70100", 8, {}},
    {Condition::kSessionEnded, "08S01", 31, {}},
    {Condition::kSessionEnded, "25S03", 31, {}},
};

}  // namespace internal

inline Cause CauseOf(Phase phase, std::string_view code, std::string_view message) {
  const internal::Keys keys = internal::KeysOf(code);
  for (const auto& rule : internal::kCauseRules) {
    if (rule.Matches(phase, keys, message)) return rule.result;
  }
  return Cause::kStatementFailed;
}

inline bool Has(Condition condition, Phase phase, std::string_view code, std::string_view message) {
  const internal::Keys keys = internal::KeysOf(code);
  for (const auto& rule : internal::kConditionRules) {
    if (rule.result == condition && rule.Matches(phase, keys, message)) return true;
  }
  return false;
}

// Whether a new transaction may succeed after this cause.
inline bool IsRetryable(Cause cause) {
  switch (cause) {
    case Cause::kDeadlock:
    case Cause::kSerialization:
    case Cause::kLockTimeout:
    case Cause::kPreparedLimit:
    case Cause::kConnectionLost:
    case Cause::kUnavailable:
    case Cause::kNotPrimary:
    case Cause::kUnknownBranch:
      return true;
    default:
      return false;
  }
}

}  // namespace assent::database_errors
