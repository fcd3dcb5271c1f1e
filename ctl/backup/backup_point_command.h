// `assentctl backup-point`: a consistent restore point across all databases.
#pragma once

#include <string>

#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct BackupPointArguments {
  std::string name;
  std::string reason;
};

void DescribeBackupPoint(OptionSet& program, BackupPointArguments& arguments);
int RunBackupPoint(const BackupPointArguments& arguments, Connection& connection, const Io& io);

}  // namespace assent::ctl
