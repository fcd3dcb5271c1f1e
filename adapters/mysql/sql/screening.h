// Rejects statements that a branch must not run: those that would end or nest its transaction, and
// those with effects outside it. Pure.
//
// This gives clearer errors and defence in depth: inside a branch, the server itself refuses with
// XAER_RMFAIL any statement that would commit it, even in procedures and compound statements.
// Changes to session state are allowed, because the next branch starts on a clean session.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "adapters/resource_manager.h"

namespace assent::adapters::mysql {

struct Refusal {
  Cause cause = Cause::kMisuse;
  std::string why;
};
// Returns nullopt if the statement may be sent.
std::optional<Refusal> Screen(std::string_view sql);
// For a caller that must not write. A procedure or a compound statement could end the read-only
// transaction and then write, so only queries and savepoints pass.
std::optional<Refusal> ScreenReader(std::string_view sql);
// Also refuses locking reads, which see the latest commits instead of the snapshot.
std::optional<Refusal> ScreenSnapshot(std::string_view sql);
// Full-text indexes have neither gap locks nor old versions, so no isolation level covers them.
std::optional<Refusal> ScreenFullText(std::string_view sql);

// The first word after any comments, in upper case; empty if there is none.
std::string FirstWord(std::string_view sql);

// Whether this lower-case word occurs anywhere, ignoring case, even inside a string.
bool Mentions(std::string_view sql, std::string_view word);

}  // namespace assent::adapters::mysql
