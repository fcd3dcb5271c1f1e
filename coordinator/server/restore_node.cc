#include "coordinator/server/restore_node.h"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "base/access/guard.h"
#include "base/backup/backup_time.h"
#include "base/random.h"
#include "coordinator/core/recovery/restore.h"
#include "coordinator/server/config/first_members.h"
#include "coordinator/server/further_logs.h"
#include "coordinator/server/records/record_codec.h"
#include "txlog/etcd/etcd_log.h"
#include "txlog/etcd/group.h"
#include "txlog/replicated/replicated_log.h"
#include "txlog/storage/posix_disk.h"

namespace assent::coordinator {
namespace {

Status CheckCluster(const Options& options, const BackupHeader& backup) {
  auto refuse = [&options](const std::string& what, const std::string& theirs,
                           const std::string& ours) {
    return FailedPrecondition("backup " + options.restore + " belongs to " + what + " " + theirs +
                              ", but this node is configured as " + ours +
                              ": use another backup, or correct the configuration");
  };
  if (backup.cluster != options.cluster) {
    return refuse("cluster", backup.cluster, options.cluster);
  }
  if (!options.cluster_uuid.empty() && backup.cluster_uuid != options.cluster_uuid) {
    return refuse("the cluster with UUID", backup.cluster_uuid, options.cluster_uuid);
  }
  return Ok();
}

// Compares the group in the header with the one in the state, which is authoritative.
Status CheckState(const Options& options, const BackupHeader& header,
                  const DecisionTable::State& state) {
  if (state.group && state.group->cluster == header.cluster &&
      state.group->cluster_uuid == header.cluster_uuid && state.group->group == header.group &&
      state.group->incarnation == header.group_incarnation) {
    return Ok();
  }
  return DataLoss("backup " + options.restore +
                  " is damaged: its state does not match the group in its header. Use another "
                  "copy, or another backup");
}

// Creates the directory of group 0, which contains those of the other groups.
Status MakeDirectory(const Options& options, const GroupStart& group, const std::string& state) {
  const std::string directory = group.group == 0
                                    ? options.data_dir
                                    : FurtherRaftLogs::DirectoryOf(options.data_dir, group.group);
  const txlog::NodeIdentity identity{.cluster = group.cluster,
                                     .cluster_uuid = group.cluster_uuid,
                                     .node_id = options.node_id,
                                     .group_incarnation = group.incarnation,
                                     .directory = SystemRandom64()};
  txlog::PosixDisk disk;
  return txlog::RestoreGroup(disk, directory, identity, state, OnlyMember(options));
}

Status MakeInEtcd(const Options& options, const GroupStart& group, const std::string& state) {
  auto log = EtcdLogOptionsOf(options);
  if (!log.ok()) return log.status();
  if (group.group != 0) log->prefix = FurtherEtcdLogs::PrefixOf(log->prefix, group);
  return txlog::etcd::RestoreGroup(log->client, log->prefix, {group.cluster_uuid, group.cluster},
                                   state);
}

// The initial state of a restored group, read from the backup at `path`.
struct Restored {
  BackupHeader header;
  DecisionTable::State state;
};

// A fixed step would give out the same fencing tokens again if one backup were restored twice. So
// they continue from the clock in microseconds, which no group outruns. The step remains for a
// clock that is evidently wrong.
void ContinueTokensFromClock(const BackupHeader& backup, uint64_t last_token, NamedLocks* locks) {
  constexpr uint64_t kExactInEveryLanguage = uint64_t{1} << 53;
  const auto now = static_cast<uint64_t>(std::chrono::system_clock::now().time_since_epoch() /
                                         std::chrono::microseconds(1));
  if (now <= last_token || now >= kExactInEveryLanguage || BackupTimeNow() < backup.taken) return;
  *locks = NamedLocks(locks->all(), now);
}

Result<Restored> ReadGroup(const Options& options, const std::string& path, uint64_t incarnation) {
  Restored restored;
  std::string bytes;
  Result<BackupHeader> header = ReadBackup(path, &bytes);
  if (!header.ok()) return header.status();
  restored.header = *std::move(header);
  if (Status s = CheckCluster(options, restored.header); !s.ok()) return s;
  Result<DecisionTable::State> backup = RecordCodec().DecodeState(bytes);
  if (!backup.ok()) {
    return Status(backup.status().code(), "backup " + path + ": " + backup.status().message());
  }
  if (Status s = CheckState(options, restored.header, *backup); !s.ok()) return s;
  const uint64_t last_token = backup->locks.last_token();
  Result<DecisionTable::State> state = RestoredState(std::move(*backup), incarnation);
  if (!state.ok()) return state.status();
  restored.state = *std::move(state);
  if (restored.state.policy.version != 0) restored.state.policy.secret = access::NewSecret();
  ContinueTokensFromClock(restored.header, last_token, &restored.state.locks);
  return restored;
}

// Reads the other groups that the backup of group 0 lists, from the files next to it.
Result<std::vector<Restored>> ReadFurther(const Options& options, const Restored& first,
                                          uint64_t incarnation) {
  std::vector<Restored> further;
  if (first.state.more_groups.empty()) return further;
  for (uint32_t group = 1; group < first.state.more_groups.back().count; ++group) {
    const std::string path = BackupFileOf(options.restore, group);
    Result<Restored> one = ReadGroup(options, path, incarnation);
    if (!one.ok()) return one.status();
    if (one->header.group != group ||
        one->header.group_incarnation != first.header.group_incarnation) {
      return FailedPrecondition("backup " + path + " does not contain group " +
                                std::to_string(group) + " of the same cluster as " +
                                options.restore +
                                ": keep the files of one assentctl backup together");
    }
    further.push_back(*std::move(one));
  }
  return further;
}

}  // namespace

Result<RestoredNode> RestoreNode(const Options& options) {
  const uint64_t incarnation = SystemRandom64();
  Result<Restored> first = ReadGroup(options, options.restore, incarnation);
  if (!first.ok()) return first.status();
  if (first->header.group != 0) {
    return FailedPrecondition("backup " + options.restore + " holds only group " +
                              std::to_string(first->header.group) +
                              ": name the file of group 0, which has no .group-N suffix");
  }
  const Result<std::vector<Restored>> further = ReadFurther(options, *first, incarnation);
  if (!further.ok()) return further.status();
  const txlog::Member member = OnlyMember(options);
  for (MoreGroups& more : first->state.more_groups) {
    more.members = {{member.id, member.peer_address, member.address}};
  }
  std::vector<const Restored*> all = {&*first};
  for (const Restored& one : *further) {
    first->header.decisions += one.header.decisions;
    all.push_back(&one);
  }
  for (const Restored* one : all) {
    const std::string state = RecordCodec().EncodeState(one->state);
    const Status made = UsesEtcd(options) ? MakeInEtcd(options, *one->state.group, state)
                                          : MakeDirectory(options, *one->state.group, state);
    if (!made.ok()) return made;
  }
  if (!UsesEtcd(options)) {
    // Saves the policy, so that it is in force as soon as the node's ports open.
    access::Guard guard;
    if (Status s = guard.Open(options.data_dir); !s.ok()) return s;
    if (Status s = guard.Install(incarnation, first->state.policy); !s.ok()) return s;
  }
  return RestoredNode{.backup = std::move(first->header), .incarnation = incarnation};
}

}  // namespace assent::coordinator
