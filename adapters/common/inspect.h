// Database-independent helpers for the results of ResourceManager::Inspect. Pure.
#pragma once

#include <vector>

#include "adapters/resource_manager.h"

namespace assent::adapters {

// Counts all waiting sessions, and keeps those that have waited longest.
void SetWaiting(std::vector<branch::WaitingSession> waiting, branch::Inspection* to);
// Keeps the locks with the most rows, in descending order.
void SetLocks(std::vector<branch::HeldLock> locks, branch::Inspection* to);

// Sets the outcome from the journal, for an unlisted branch of which the server has no record.
// `why` describes that absence.
void JudgeByJournal(const InspectedBranch& branch, const std::string& why, branch::Inspection* to);

}  // namespace assent::adapters
