// `assentctl audit`: lists and verifies the audit log.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct AuditArguments {
  uint32_t limit = 100;
  uint64_t before = 0;
  std::string since;
};

void DescribeAudit(OptionSet& program, AuditArguments& arguments);
int RunAudit(std::string_view command, const AuditArguments& arguments, Connection& connection,
             const Io& io);

}  // namespace assent::ctl
