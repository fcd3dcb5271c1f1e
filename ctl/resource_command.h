// `assentctl resource`: the catalog, and the tables that agents keep in their databases.
#pragma once

#include <string>
#include <string_view>

#include "base/config/options.h"
#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct ResourceArguments {
  std::string resource;
  std::string agent;
  bool force = false;
  std::string reason;
};

// Adds the command. `arguments` outlive `program`.
void DescribeResource(OptionSet& program, ResourceArguments& arguments);
// Answers the exit code.
int RunResource(std::string_view command, const ResourceArguments& arguments, bool json,
                Connection& connection, const Streams& streams);

}  // namespace assent::ctl
