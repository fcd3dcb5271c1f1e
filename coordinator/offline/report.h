// The output of `assentd inspect` and `assentd backup`.
#pragma once

#include <string>

#include "coordinator/offline/stopped_node.h"

namespace assent::coordinator {

// `backup`: the file that was written, or empty.
std::string NodeReportText(const StoppedNode& node, const std::string& backup);
std::string NodeReportJson(const StoppedNode& node, const std::string& backup);

}  // namespace assent::coordinator
