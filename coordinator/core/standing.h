#pragma once

#include <cstdint>

namespace assent::coordinator {

// How the server behind an agent relates to the history of its resource.
enum class Standing : uint8_t {
  kServing,    // It is the generation's server. Also assumed for an agent of an older version.
  kUnchecked,  // A check or a new generation is in progress.
  kAway,       // The agent can't use it, or has not answered in time.
  kStandby,
  kRefused,
};

}  // namespace assent::coordinator
