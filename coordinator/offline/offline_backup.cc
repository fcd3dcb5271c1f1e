#include "coordinator/offline/offline_backup.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "base/backup/backup_file.h"
#include "base/backup/backup_time.h"
#include "base/config/options.h"
#include "base/crc32c.h"
#include "coordinator/core/recovery/restore.h"
#include "coordinator/server/records/record_codec.h"
#include "txlog/storage/files.h"
#include "txlog/storage/posix_disk.h"

namespace assent::coordinator {
namespace {

namespace fs = std::filesystem;

fs::path ParentOf(const fs::path& file) {
  return file.has_parent_path() ? file.parent_path() : ".";
}

Status CheckDestination(const std::string& data_dir, const std::string& file, bool force) {
  std::error_code error;
  const fs::path parent = fs::canonical(ParentOf(file), error);
  const fs::file_status existing = fs::symlink_status(file, error);
  if (file.empty() || parent.empty() || (fs::exists(existing) && !fs::is_regular_file(existing))) {
    return InvalidArgument("cannot write '" + file +
                           "': specify a regular file in an existing directory");
  }
  const fs::path source = fs::canonical(data_dir, error);
  if (std::mismatch(source.begin(), source.end(), parent.begin(), parent.end()).first ==
      source.end()) {
    return InvalidArgument(file + " is inside the data directory: specify a file outside " +
                           data_dir);
  }
  if (fs::exists(existing) && !force) {
    return AlreadyExists(file + " exists: specify another file, or replace it with --force");
  }
  return Ok();
}

Status WriteGroup(const StoredGroup& group, const fs::path& file) {
  const DecisionTable::State& state = group.proven.state;
  const std::string bytes = RecordCodec().EncodeBackup(state);
  const std::string header = EncodeBackupHeader({.program = std::string(Version()),
                                                 .cluster = state.group->cluster,
                                                 .cluster_uuid = state.group->cluster_uuid,
                                                 .group = state.group->group,
                                                 .group_incarnation = state.group->incarnation,
                                                 .term = group.last_term,
                                                 .index = group.proven.committed,
                                                 .taken = BackupTimeNow(),
                                                 .decisions = CountDecisions(state),
                                                 .unfinished = state.unfinished.size(),
                                                 .state_bytes = bytes.size()});
  txlog::PosixDisk disk;
  return txlog::ReplaceFile(disk, ParentOf(file), file.filename(),
                            {header, bytes, EncodeBackupEnd(Crc32c(bytes, Crc32c(header)))});
}

}  // namespace

Status WriteOfflineBackup(const StoppedNode& node, const OfflineBackupOptions& options) {
  if (!node.Damage().empty() && !options.allow_damage) {
    return DataLoss(node.Damage() +
                    ". Use another node's directory, or add --allow-damage to back up the entries "
                    "before the damage; the outcomes after it will be unknown");
  }
  for (size_t group = 0; group < node.groups.size(); ++group) {
    const std::string file = BackupFileOf(options.file, group);
    if (Status s = CheckDestination(node.directory, file, options.force); !s.ok()) return s;
  }
  // Group 0 last: its file implies that the others are complete.
  for (size_t group = node.groups.size(); group-- > 0;) {
    const std::string file = BackupFileOf(options.file, group);
    if (Status s = WriteGroup(node.groups[group], file); !s.ok()) return s;
  }
  return Ok();
}

}  // namespace assent::coordinator
