// Recognizes the English messages of servers and drivers, where no error code is available.
#pragma once

#include <string_view>

#include "client/outcome.h"

namespace assent::client::internal {

inline bool Mentions(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}

// kUnspecified unless the message reports a transient error.
BranchCause TransientCauseIn(std::string_view message);

// A driver could not connect because the server is down, starting or stopping. A rejected login
// does not count.
bool IsConnectFailure(std::string_view message);

}  // namespace assent::client::internal
