// The SQL of sessions that vote for themselves (docs/internals/protocols.md 5.1).
#pragma once

#include "adapters/common/kinds.h"

namespace assent::adapters {

// Begins a compound statement of MariaDB.
inline constexpr std::string_view kCompoundStart = "BEGIN NOT ATOMIC ";

// The values of Kind::vote_itself.
void PostgresVotesItself(const Gid& gid, const SessionMark& mark, BranchStatements* to);
void MariadbVotesItself(const Gid& gid, const SessionMark& mark, BranchStatements* to);
void MysqlVotesItself(const Gid& gid, const SessionMark& mark, BranchStatements* to);

// Whether MariadbVotesItself has made `prepare` one compound statement.
bool HasCompoundPrepare(const BranchStatements& statements);

// See Kind::add_proof.
void AddProofOnPostgres(history::Proof proof, const SessionMark& mark, BranchStatements* to);

// See Kind::commit_in_one_phase.
void PostgresCommitsInOnePhase(const Gid& gid, BranchStatements* to);

}  // namespace assent::adapters
