// Derives BranchSteps for servers that do not send them. Frozen: those servers no longer change.
#pragma once

#include "assent/v1/common.pb.h"

namespace assent::client::internal {

// Does nothing if `statements` has steps.
void AddLegacySteps(const std::string& mark, v1::BranchStatements* statements);

// The steps that detect or prevent an early end of the PostgreSQL transaction with this name.
void AddPostgresGuardSteps(const std::string& gid_literal, bool marked, v1::BranchSteps* steps);

}  // namespace assent::client::internal
