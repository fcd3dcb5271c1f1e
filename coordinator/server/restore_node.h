// Creates a group from a backup (docs/operations/cluster.md, "Restore").
#pragma once

#include <cstdint>

#include "base/backup/backup_file.h"
#include "base/status.h"
#include "coordinator/server/config/options.h"

namespace assent::coordinator {

struct RestoredNode {
  BackupHeader backup;
  uint64_t incarnation = 0;  // Of the new group; random.
};

// Creates a group from the backup options.restore, taken with any engine. It keeps the cluster and
// all decisions in the backup, under a new incarnation. It is stored in the empty or absent
// data_dir of its only member, or under the etcd prefix.
//
// FAILED_PRECONDITION: the backup has another cluster, a newer format or no group, or the directory
// is not empty. DATA_LOSS: the backup is damaged. NOT_FOUND, PERMISSION_DENIED, UNAVAILABLE: it is
// unreadable. See also txlog::RestoreGroup and txlog::etcd::RestoreGroup. Messages name the file,
// directory or prefix, and the remedy. An error changes nothing, unless the disk failed midway.
Result<RestoredNode> RestoreNode(const Options& options);

}  // namespace assent::coordinator
