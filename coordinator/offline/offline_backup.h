// A backup of a stopped node, in the files that `assentctl backup` writes.
#pragma once

#include <string>

#include "base/status.h"
#include "coordinator/offline/stopped_node.h"

namespace assent::coordinator {

struct OfflineBackupOptions {
  std::string file;
  bool force = false;
  bool allow_damage = false;
};

Status WriteOfflineBackup(const StoppedNode& node, const OfflineBackupOptions& options);

}  // namespace assent::coordinator
