// A prepared branch that is missing at its commit may have been committed by its agent, or rolled
// back. Only the coordinator can tell which (docs/internals/clients.md, rule 2.3).
#pragma once

#include "client/internal/branch/app_branch_impl.h"
#include "client/internal/transport/coordinators.h"

namespace assent::client::internal {

// Returns `decided` unless it is a commit and one of the branches was missing.
CommitResult AwaitVerdict(Coordinators& coordinators, const std::string& gtrid,
                          const AppBranches& branches, CommitResult decided,
                          const Coordinators::Patience& patience);

}  // namespace assent::client::internal
