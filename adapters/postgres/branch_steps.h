// The statements of ours that stand around those of a branch. Pure.
#pragma once

#include <string>
#include <vector>

#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

std::vector<std::string> BeginSteps(const StartOptions& options);
// These precede StepsToPrepare.
std::vector<std::string> StepsToOrder(const StartOptions& options);

// What comes before PREPARE TRANSACTION. The last one selects the transaction's id.
const std::vector<std::string>& StepsToPrepare(bool with_position);

// As one text for the simple protocol.
std::string Joined(const std::vector<std::string>& steps);

}  // namespace assent::adapters::postgres
