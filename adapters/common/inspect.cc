#include "adapters/common/inspect.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

namespace assent::adapters {

using branch::Found;
using branch::HeldLock;
using branch::Inspection;
using branch::WaitingSession;

void SetWaiting(std::vector<WaitingSession> waiting, Inspection* to) {
  to->waiting_count = waiting.size();
  std::sort(waiting.begin(), waiting.end(), [](const WaitingSession& a, const WaitingSession& b) {
    return std::tie(b.waiting, a.session) < std::tie(a.waiting, b.session);
  });
  if (waiting.size() > Inspection::kShownMax) waiting.resize(Inspection::kShownMax);
  to->waiting = std::move(waiting);
}

void SetLocks(std::vector<HeldLock> locks, Inspection* to) {
  std::sort(locks.begin(), locks.end(), [](const HeldLock& a, const HeldLock& b) {
    return std::tie(b.rows, a.table, a.mode) < std::tie(a.rows, b.table, b.mode);
  });
  if (locks.size() > Inspection::kShownMax) locks.resize(Inspection::kShownMax);
  to->locks = std::move(locks);
}

void JudgeByJournal(const InspectedBranch& branch, const std::string& why, Inspection* to) {
  if (branch.journal == JournalState::kNothing) {
    to->found = Found::kUnknown;
    to->evidence = why + "; its outcome is unknown";
    return;
  }
  to->found = Found::kCommitted;
  to->evidence = why + "; the agent's journal records it as committed";
}

Result<std::vector<Inspection>> ResourceManager::Inspect(const InspectRequest&) {
  return Status(Code::kUnimplemented, "not supported by this kind of database");
}

Result<std::string> ResourceManager::Position(std::chrono::milliseconds) {
  return Status(Code::kUnimplemented, "not supported by this kind of database");
}

std::variant<std::unique_ptr<Snapshot>, WorkError> ResourceManager::TakeSnapshot(
    std::chrono::milliseconds, bool) {
  return WorkError{.cause = Cause::kMisuse,
                   .detail = "this kind of database does not support queries"};
}

Result<std::vector<branch::LockWait>> FinishSession::LockWaits() {
  return Status(Code::kUnimplemented, "not supported by this kind of database");
}

Status FinishSession::EndWait(const branch::LockWait&) {
  return {Code::kUnimplemented, "not supported by this kind of database"};
}

}  // namespace assent::adapters
