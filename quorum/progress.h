// Describes the progress of a three-phase commit to operators.
#pragma once

#include <cstddef>
#include <string>

#include "quorum/proposer.h"

namespace assent::quorum {

// The proposer's current step, and how many voters have answered and are needed. Empty once the
// outcome is known.
std::string ProgressOf(const Proposer& proposer);
// Describes one voter's last answer.
std::string DescribeLastAnswer(const Proposer& proposer, size_t voter);

}  // namespace assent::quorum
