// Common parts of assentctl's commands. Each family of commands has an arguments struct, a Describe
// function that binds it to the option set (which it must outlive), and a Run function that returns
// the exit code.
#pragma once

#include <iostream>
#include <string>

#include "base/config/options.h"
#include "base/status.h"
#include "ctl/ctl.h"

namespace assent::ctl {

// A command's streams and output format.
struct Io {
  std::istream& in;   // Confirmations.
  std::ostream& out;  // Results.
  std::ostream& err;  // Errors and progress.
  bool json = false;

  // Prints the error and returns its exit code.
  int Fail(const Status& status) const;
  // Prints `line`, or {"done": true}, and returns kExitOk.
  int Done(const std::string& line) const;
};

void AddReason(OptionSet& command, std::string* reason);

// Both return INVALID_ARGUMENT with a remedy.
Status CheckGtrid(const std::string& gtrid);
Status CheckResource(const std::string& name);

}  // namespace assent::ctl
