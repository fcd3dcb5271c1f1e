// The adapter's own statements before and after those of a branch. Pure.
#pragma once

#include <string>
#include <vector>

#include "adapters/resource_manager.h"

namespace assent::adapters::postgres {

std::vector<std::string> BeginSteps(const StartOptions& options);
// These precede StepsToPrepare.
std::vector<std::string> StepsToOrder(const StartOptions& options);

// The steps before PREPARE TRANSACTION. The last one selects the transaction's id. Their number
// does not depend on `proof`.
const std::vector<std::string>& StepsToPrepare(history::Proof proof);

// Joins the steps into one query for the simple protocol.
std::string Joined(const std::vector<std::string>& steps);

}  // namespace assent::adapters::postgres
