// Derives BranchSteps for servers that do not send them. Frozen: those servers no longer change.
#pragma once

#include "assent/v1/common.pb.h"

namespace assent::client::internal {

// Does nothing if `statements` has steps.
void AddLegacySteps(const std::string& mark, v1::BranchStatements* statements);

}  // namespace assent::client::internal
