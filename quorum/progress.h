// Describes the progress of a three-phase commit to operators.
#pragma once

#include <cstddef>
#include <string>

#include "quorum/proposer.h"

namespace assent::quorum {

// What the proposer is about, and how many voters it has and needs; empty once the outcome is
// known.
std::string ProgressOf(const Proposer& proposer);
// What one voter has said to it last.
std::string WordOf(const Proposer& proposer, size_t voter);

}  // namespace assent::quorum
