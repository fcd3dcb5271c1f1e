// `assentctl policy`: shows, checks and applies the access policy.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct PolicyArguments {
  std::string file;
  bool offline = false;
  bool force = false;
  std::chrono::milliseconds wait{0};
  std::string reason;
};

void DescribePolicy(OptionSet& program, PolicyArguments& arguments);
int RunPolicy(std::string_view command, const PolicyArguments& arguments,
              const ConnectionOptions& options, const Io& io);

}  // namespace assent::ctl
