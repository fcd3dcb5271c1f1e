// The SQL of a scope's member while it is local (docs/internals/promotion.md).
#pragma once

#include <optional>
#include <string>

#include "assent/v1/common.pb.h"
#include "client/app_session.h"

namespace assent::client::internal {

// Stands for the gtrid and the gid in messages until the transaction is promoted.
inline constexpr char kLocalId[] = "(local)";

struct LocalSteps {
  // `prepare` has the statements that precede `one_phase_commit`, and prepares nothing.
  v1::BranchStatements statements;
  std::string local_name;  // As in AppHeld.
};

// INVALID_ARGUMENT if the session could not be a local member, or could not be promoted.
Status CheckMember(const std::string& resource, const AppSession& session,
                   std::optional<Dialect> dialect);
// The resource must have passed CheckMember.
LocalSteps MakeLocalSteps(Dialect dialect, const std::string& resource);
// Inserts the value that `promote` returned into the server's statements, and adds the guards that
// the local transaction has had since it began.
void CompletePromotedSteps(const std::string& token, const v1::BranchSteps& local,
                           v1::BranchStatements* statements);

}  // namespace assent::client::internal
