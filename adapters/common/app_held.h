// Database-independent helpers for the votes of app-held branches (docs/internals/protocols.md 5).
// Pure.
#pragma once

#include <string>
#include <vector>

#include "adapters/resource_manager.h"

namespace assent::adapters {

// The party that holds a branch's session, as recorded in its evidence.
enum class Holder {
  kAgent,
  kApp,          // The application's session prepared it; the agent ends it.
  kAppFinishes,  // The application's session also commits it, after receiving the decision.
};

// Evidence of app-held branches ends in " app=holds" or " app=finishes".
Evidence WithHolder(Evidence evidence, Holder holder);
// Removes that suffix, and returns the holder that it names.
Holder TakeHolder(Evidence* evidence);

// For a branch that the application is known not to have committed: kAppFinishes becomes kApp.
Evidence WithoutAppCommit(Evidence evidence);

Holder HolderOf(const AppHeldBranch& branch);

PrepareAnswer VoteNo(Cause cause, std::string detail);

// The vote for a branch that the server does not list. `others` are the listed branches of the same
// transaction and resource; the application may have mistaken one of them for this branch.
PrepareAnswer NotPrepared(const Gid& gid, const std::vector<Gid>& others);

}  // namespace assent::adapters
