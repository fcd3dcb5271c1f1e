// `assentctl backup-point`: one moment for the backups of all databases.
#pragma once

#include <string>

#include "base/config/options.h"
#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct BackupPointArguments {
  std::string name;
  std::string reason;
};

// Adds the command. `arguments` outlive `program`.
void DescribeBackupPoint(OptionSet& program, BackupPointArguments& arguments);
// Answers the exit code.
int RunBackupPoint(const BackupPointArguments& arguments, bool json, Connection& connection,
                   const Streams& streams);

}  // namespace assent::ctl
