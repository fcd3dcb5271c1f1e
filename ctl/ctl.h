// The command line of assentctl.
#pragma once

#include <iostream>

namespace assent::ctl {

// Documented in docs/reference/assentctl.md: scripts rely on them.
enum ExitCode : int {
  kExitOk = 0,
  kExitError = 1,          // Standard error has the cause and the remedy.
  kExitUsage = 2,          // The command line is wrong.
  kExitNeedsOperator = 3,  // The command ran, and its result needs an operator.
};

// Runs one command and returns its exit code; never throws. Reads the environment, so no other
// thread may change that meanwhile.
int Run(int argc, const char* const* argv, std::ostream& out, std::ostream& err,
        std::istream& in = std::cin);

}  // namespace assent::ctl
