// Describes etcd's health problems and their remedies to operators.
#pragma once

#include <string>
#include <string_view>

#include "txlog/etcd/core/actions.h"
#include "txlog/etcd/core/kv.h"

namespace assent::txlog::etcd {

// Describes an etcd alarm and its remedy.
std::string Explain(std::string_view alarm);

// The alarm that the outcome reports; empty if there is none.
std::string AlarmOf(const Outcome& outcome);

// etcd's error message, with the remedy if one is known. Empty for Done.
std::string DescribeError(const Outcome& outcome);

// The health problem for the failure `what`, with the error and alarm of `outcome`.
HealthProblem HealthProblemOf(const std::string& what, const Outcome& outcome);

// The known bugs of this etcd version that affect the log; empty if there are none.
std::string FaultsOf(std::string_view version);

}  // namespace assent::txlog::etcd
