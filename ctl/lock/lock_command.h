// `assentctl lock`: lists named locks, and runs a program under one.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct LockArguments {
  std::string name;
  std::string prefix;
  std::vector<std::string> command;
  std::chrono::milliseconds wait{0};
  std::chrono::milliseconds kill_after{5'000};
  bool shared = false;
};

void DescribeLock(OptionSet& program, LockArguments& arguments);

int RunLock(std::string_view command, const LockArguments& arguments, Connection& connection,
            const Io& io);

}  // namespace assent::ctl
