// `assentctl pause`, `resume` and `drain`: keep new work away before somebody works on a database,
// an agent or a node.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/config/options.h"
#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct QuietArguments {
  std::string resource;
  std::string agent;
  bool cancel = false;
  uint64_t node = 0;
  std::chrono::milliseconds wait{60'000};
  std::string reason;
};

// Adds these commands. `arguments` outlive `program`.
void DescribeQuiet(OptionSet& program, QuietArguments& arguments);
bool IsQuiet(std::string_view command);
// Answers the exit code.
int RunQuiet(std::string_view command, const QuietArguments& arguments, bool json,
             Connection& connection, const Streams& streams);

}  // namespace assent::ctl
