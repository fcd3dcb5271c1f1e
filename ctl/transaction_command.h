// `assentctl slow` and `assentctl aborted`: why a transaction was slow, or was rolled back.
#pragma once

#include <cstdint>
#include <ostream>
#include <string_view>

#include "base/config/options.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct PastArguments {
  uint32_t limit = 20;
};

// Adds both commands. `arguments` outlive `program`.
void DescribePast(OptionSet& program, PastArguments& arguments);

// Runs `command`, "slow" or "aborted". Answers the exit code.
int RunPast(std::string_view command, const PastArguments& arguments, bool json,
            Connection& connection, std::ostream& out, std::ostream& err);

}  // namespace assent::ctl
