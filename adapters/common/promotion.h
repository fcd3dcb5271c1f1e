// The SQL of a branch that began as a local transaction (docs/internals/promotion.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "adapters/common/kinds.h"
#include "base/status.h"

namespace assent::adapters {

// The X/Open format id of transactions with a local name: "ASNL".
inline constexpr int32_t kLocalXidFormatId = 0x41534E4C;

bool IsLocalName(std::string_view text);
// The XID under which a client began the transaction, as XA statements take it.
std::string LocalXaLiteral(std::string_view name, std::string_view resource);
// The table that maps local names to gids, as SQL.
std::string NamesTable(const std::string& database);

// The evidence of a promoted branch starts with its local name, if the sender knows it.
std::string WithLocalName(const std::string& name, const std::string& evidence);
// Removes that name and returns it. Empty if there is none.
std::string TakeLocalName(std::string* evidence);
// Kind::manual_sql, with the local name if the evidence has one.
ManualSql ManualSqlOf(const Kind& kind, const Gid& gid, std::string evidence);

// INVALID_ARGUMENT if this kind of database needs a local name and `local_name` is empty.
Status CheckPromotion(const Kind& kind, const std::string& local_name);

// The values of Kind::promote.
void PromoteOnPostgres(const Gid& gid, const Promotion& promotion, BranchStatements* to);
void PromoteOnXa(const Gid& gid, const Promotion& promotion, BranchStatements* to);

}  // namespace assent::adapters
