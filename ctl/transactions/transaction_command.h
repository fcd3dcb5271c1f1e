// `assentctl list`, `show`, `slow`, `aborted`, `forget` and `rollback`.
#pragma once

#include <cstdint>
#include <string_view>

#include <string>
#include <vector>
#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct TransactionArguments {
  std::vector<std::string> states;
  uint32_t limit = 100;
  std::string gtrid;
  bool force = false;
  std::string reason;
  uint32_t past_limit = 20;  // For `slow` and `aborted`.
};

void DescribeTransactions(OptionSet& program, TransactionArguments& arguments);

int RunTransaction(std::string_view command, const TransactionArguments& arguments,
                   Connection& connection, const Io& io);

}  // namespace assent::ctl
