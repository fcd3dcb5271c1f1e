// The parts of a history check that all databases share.
#pragma once

#include <string>
#include <string_view>

#include "base/types/history.h"

namespace assent::adapters {

inline constexpr char kMarkColumns[] = "mark, branches, epoch, seq";
inline constexpr char kMarkTableDefinition[] =
    " (name varchar(80) NOT NULL PRIMARY KEY, mark bigint NOT NULL, branches bigint NOT NULL,"
    " epoch bigint NOT NULL, seq bigint NOT NULL)";
inline constexpr char kMarkTableRemedy[] =
    "without it a restart can't be told from a restore, so health is unknown after each restart";

// A short name for one start of one server. All agents compute the same.
std::string RunOf(std::string_view instance);

// The primary key of a group's row.
std::string MarkName(const std::string& resource, uint64_t incarnation, uint32_t group);
// The same as an SQL literal.
std::string MarkKey(const std::string& resource, const history::Query& query);

// Whether the query's mark is to be written on the server of this report.
bool MayWriteMark(const history::Query& query, const history::Report& report);

// Replaces `row` by `mark`. It changes nothing if the row has changed since it was read.
std::string WriteMarkSql(const std::string& table, const std::string& key, const history::Mark& row,
                         const history::Mark& mark);

}  // namespace assent::adapters
