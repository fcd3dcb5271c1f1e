// Keeps assentctl's default timeout of five seconds from expiring on a busy machine.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "tests/support/wait.h"

namespace assent::ctl {

// Inserts --timeout-ms after the program name, unless `argv` already has that option.
inline void AddHangTimeout(std::vector<const char*>* argv) {
  static const std::string kOption =
      "--timeout-ms=" +
      std::to_string(std::chrono::milliseconds(test_support::kHangTimeout).count());
  for (const char* argument : *argv) {
    if (std::string_view(argument).starts_with("--timeout-ms")) return;
  }
  argv->insert(argv->begin() + 1, kOption.c_str());
}

}  // namespace assent::ctl
