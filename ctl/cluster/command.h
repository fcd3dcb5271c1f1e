// `assentctl cluster init`: writes the files of a new cluster. It needs no coordinator.
#pragma once

#include <string>

#include "ctl/certs/plan.h"
#include "ctl/command.h"

namespace assent::ctl::cluster {

struct Arguments {
  std::string file;
  std::string directory;
};

void DescribeCluster(OptionSet& program, Arguments& arguments);
int RunInit(const Arguments& arguments, certs::WallTime now, const Io& io);

}  // namespace assent::ctl::cluster
