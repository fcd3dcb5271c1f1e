// The statement that records the gtrid of a branch that has published messages
// (docs/internals/outbox.md). Agents and applications send the same text.
#pragma once

#include <string>

#include "adapters/common/kinds.h"

namespace assent::adapters {

// The values of Kind::seal_sql and Kind::add_seal.
std::string PostgresSealSql(const Gtrid& gtrid, const std::string& database);
std::string XaSealSql(const Gtrid& gtrid, const std::string& database);
void SealOnPostgres(const std::string& sql, BranchStatements* to);
void SealOnMariadb(const std::string& sql, BranchStatements* to);
void SealOnMysql(const std::string& sql, BranchStatements* to);

}  // namespace assent::adapters
