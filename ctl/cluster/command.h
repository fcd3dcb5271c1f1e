// `assentctl cluster init` and `update`: write the files of a cluster. They need no coordinator.
#pragma once

#include <string>

#include "ctl/certs/plan.h"
#include "ctl/command.h"

namespace assent::ctl::cluster {

struct Arguments {
  std::string file;
  std::string directory;
  bool apply = false;
  bool renew = false;
};

void DescribeCluster(OptionSet& program, Arguments& arguments);
int RunCluster(const std::string& command, const Arguments& arguments, certs::WallTime now,
               const Io& io);

}  // namespace assent::ctl::cluster
