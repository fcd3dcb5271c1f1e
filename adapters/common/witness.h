// The witness flag (ConnectOptions::witness) in a vote's evidence, for code that treats the rest of
// the evidence as opaque. Pure.
#pragma once

#include <string_view>

#include "adapters/resource_manager.h"

namespace assent::adapters {

// The branch has written a witness row.
inline constexpr std::string_view kWitnessWritten = " witness=row";

// Removes the flag, so that a missing witness row proves nothing.
inline Evidence WithoutWitness(Evidence evidence) {
  const size_t at = evidence.rfind(kWitnessWritten);
  if (at != Evidence::npos) evidence.erase(at, kWitnessWritten.size());
  return evidence;
}

}  // namespace assent::adapters
