#include "client/internal/values/error_messages.h"

#include "base/types/database_errors.h"

namespace assent::client::internal {

BranchCause TransientCauseIn(std::string_view message) {
  const auto cause = database_errors::CauseOf(database_errors::Phase::kStatement, "", message);
  return database_errors::IsRetryable(cause) ? static_cast<BranchCause>(cause)
                                             : BranchCause::kUnspecified;
}

bool IsConnectFailure(std::string_view message) {
  return TransientCauseIn(message) == BranchCause::kUnavailable;
}

}  // namespace assent::client::internal
