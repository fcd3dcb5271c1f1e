// Parses the text of an access policy. The log stores that text, so every later version must
// accept what this one accepts, and a new key needs a new record set.
#pragma once

#include <string>
#include <string_view>

#include "base/access/policy.h"
#include "base/status.h"

namespace assent::access {

inline constexpr size_t kPolicyBytesMax = 256 << 10;

// INVALID_ARGUMENT: "FILE:LINE: problem; remedy", for the first problem.
Result<Policy> ParsePolicy(std::string_view text, const std::string& file);

}  // namespace assent::access
