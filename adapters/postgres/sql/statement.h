// Classifies statements by their keywords. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace assent::adapters::postgres {

// The first `count` words in upper case, skipping white space, comments, ';' and '('. Stops early
// at any other token.
std::vector<std::string> LeadingWords(std::string_view sql, size_t count);
// The first of them; empty if there is none.
std::string FirstWord(std::string_view sql);

// Why this statement may not run in a branch: it would end or nest the transaction, or open a copy
// stream. Empty if it may. It can't contain a second statement, because the adapter uses the
// extended protocol, which accepts only one. Savepoints are allowed.
std::string WhyRefused(std::string_view sql);

// Why a serializable branch must not run it: it has a read for which PostgreSQL takes no predicate
// lock. Empty if its text shows no such read.
std::string WhyNotSerializable(std::string_view sql);

// Whether it may scan a range of ctid values, for which PostgreSQL takes no lock against inserts.
bool MayScanTidRange(std::string_view sql);

// Whether the count in the statement's command tag is of rows returned, not changed.
bool IsRead(std::string_view sql);

// Whether it changes rows and returns none, judging by its keywords.
bool OnlyChanges(std::string_view sql);

// Whether DECLARE CURSOR accepts the statement, judging by its keywords.
enum class CursorFit {
  kNo,       // It returns no large result, or changes data first.
  kPerhaps,  // A keyword suggests that it may change data: only the server can decide.
  kYes,
};
CursorFit FitForCursor(std::string_view sql);

}  // namespace assent::adapters::postgres
