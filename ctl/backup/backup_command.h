// `assentctl backup`: the group's decisions as a file, for assentd --restore.
#pragma once

#include <string>

#include "ctl/command.h"
#include "ctl/connection.h"

namespace assent::ctl {

struct BackupArguments {
  std::string file;
  bool show = false;
  bool force = false;
};

void DescribeBackup(OptionSet& program, BackupArguments& arguments);

int RunBackup(const BackupArguments& arguments, const ConnectionOptions& connection, const Io& io);

}  // namespace assent::ctl
