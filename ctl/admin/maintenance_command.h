// `assentctl pause`, `resume` and `drain`: prepare a database, agent or node for maintenance.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct MaintenanceArguments {
  std::string resource;
  std::string agent;
  bool cancel = false;
  uint64_t node = 0;
  std::chrono::milliseconds wait{60'000};
  std::string reason;
};

void DescribeMaintenance(OptionSet& program, MaintenanceArguments& arguments);
bool IsMaintenance(std::string_view command);
int RunMaintenance(std::string_view command, const MaintenanceArguments& arguments,
                   Connection& connection, const Io& io);

}  // namespace assent::ctl
