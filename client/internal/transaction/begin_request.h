// BeginOptions as a request.
#pragma once

#include <string>

#include "assent/v1/transaction_service.pb.h"
#include "client/options.h"

namespace assent::client::internal {

v1::BeginRequest ToProto(const BeginOptions& options);

// What two requests have in common if one's answer serves the other. Empty: none does.
std::string BeginKind(const BeginOptions& options);

}  // namespace assent::client::internal
