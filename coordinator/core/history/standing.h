#pragma once

#include <cstdint>

namespace assent::coordinator {

// The status of an agent's database server with respect to the history of its resource.
enum class Standing : uint8_t {
  kServing,      // The generation's server. Also assumed for an agent of an older version.
  kUnchecked,    // A check or a new generation is in progress.
  kUnavailable,  // The agent can't use the server, or has not answered in time.
  kStandby,
  kRefused,
};

}  // namespace assent::coordinator
