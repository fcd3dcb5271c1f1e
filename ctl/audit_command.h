// `assentctl audit`: what operators did, and whether the record of it is whole.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/config/options.h"
#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct AuditArguments {
  uint32_t limit = 100;
  uint64_t before = 0;
  std::string since;
};

// Adds the command `audit`. `arguments` outlive `program`.
void DescribeAudit(OptionSet& program, AuditArguments& arguments);
// Answers the exit code.
int RunAudit(std::string_view command, const AuditArguments& arguments, bool json,
             Connection& connection, const Streams& streams);

}  // namespace assent::ctl
