// What can be told about a statement from its first words. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace assent::adapters::postgres {

// The first `count` words in upper case, behind blanks, comments, ';' and '('. Fewer if something
// that is no word comes first.
std::vector<std::string> LeadingWords(std::string_view sql, size_t count);
// The first of them; empty if there is none.
std::string FirstWord(std::string_view sql);

// Why this statement may not run in a branch: it would end or nest the transaction, or open a copy
// stream. Empty: it may. One statement can't hide behind another: the extended protocol, which the
// adapter uses for all of them, takes a single one. Savepoints are allowed.
std::string WhyRefused(std::string_view sql);

// Why a serializable branch must not run it: PostgreSQL takes no predicate lock for what it reads.
// Empty if its words show no such read.
std::string WhyNotSerializable(std::string_view sql);

// Whether it may scan a range of ctid values, for which PostgreSQL takes no lock against inserts.
bool MayScanTidRange(std::string_view sql);

// Whether the number in the statement's tag is one of rows shown, not changed.
bool IsRead(std::string_view sql);

// Whether it changes rows and gives none back, as far as its words tell.
bool OnlyChanges(std::string_view sql);

// Whether DECLARE CURSOR takes the statement, judged by its words.
enum class CursorFit {
  kNo,       // It gives no rows that could be many, or changes something first.
  kPerhaps,  // One of its words says that it may change something: only the server can tell.
  kYes,
};
CursorFit FitForCursor(std::string_view sql);

}  // namespace assent::adapters::postgres
