// `assentctl backup`: the group's decisions as a file, for assentd --restore.
#pragma once

#include <ostream>
#include <string>

#include "base/config/options.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct BackupArguments {
  std::string file;
  bool show = false;
  bool force = false;
};

// Adds the command `backup`. `arguments` outlive `program`.
void DescribeBackup(OptionSet& program, BackupArguments& arguments);

// Answers the exit code.
int RunBackup(const BackupArguments& arguments, bool json, const ConnectionOptions& connection,
              std::ostream& out, std::ostream& err);

}  // namespace assent::ctl
