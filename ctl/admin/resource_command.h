// `assentctl resource`: the catalog, and the tables that agents keep in their databases.
#pragma once

#include <string>
#include <string_view>

#include "ctl/command.h"
#include "ctl/connection.h"
#include "ctl/transactions/outbox_command.h"

namespace assent::ctl {

struct ResourceArguments {
  std::string resource;
  std::string agent;
  bool force = false;
  SchemaParts parts;
  bool print = false;
  std::string kind;
  std::string roles;  // The prefix of their names.
  bool server_privileges = true;
  std::string agent_user;
  std::string reason;
};

void DescribeResource(OptionSet& program, ResourceArguments& arguments);
int PrintScript(const ResourceArguments& arguments, const Io& io);
int RunResource(std::string_view command, const ResourceArguments& arguments,
                Connection& connection, const Io& io);

}  // namespace assent::ctl
