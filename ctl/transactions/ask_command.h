// assentctl ask.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct AskArguments {
  std::string sql;
  std::vector<std::string> resources;
  std::string reduce = "union";
  std::chrono::milliseconds limit{10'000};
  bool consistent = false;
  bool csv = false;
  bool raw = false;
};

void DescribeAsk(OptionSet& program, AskArguments& arguments);

int RunAsk(const AskArguments& arguments, Connection& connection, const Io& io);

}  // namespace assent::ctl
