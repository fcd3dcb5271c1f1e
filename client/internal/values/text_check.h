// Protobuf can't carry a string that is not UTF-8. A server's failure to parse one looks like a
// lost reply, which would be retried, so the client refuses such text before it is sent.
#pragma once

#include <initializer_list>
#include <span>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "client/value.h"

namespace assent::client::internal {

// Each pair is an argument's name and its value. Both functions return INVALID_ARGUMENT.
Status CheckUtf8(std::initializer_list<std::pair<std::string_view, std::string_view>> arguments);
Status CheckStatements(std::span<const Statement> statements);

}  // namespace assent::client::internal
