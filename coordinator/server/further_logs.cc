#include "coordinator/server/further_logs.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "base/log/log.h"
#include "base/random.h"
#include "coordinator/server/records/record_codec.h"
#include "txlog/etcd/group.h"
#include "txlog/storage/files.h"
#include "txlog/storage/posix_disk.h"

namespace assent::coordinator {
namespace {

std::string NameOf(uint32_t group) { return "group-" + std::to_string(group); }

std::vector<txlog::Member> MembersOf(const MoreGroups& groups) {
  std::vector<txlog::Member> members;
  for (const MoreGroups::Member& one : groups.members) {
    members.push_back({.id = one.id, .peer_address = one.peer_address, .address = one.address});
  }
  return members;
}

}  // namespace

// ---- Raft ---------------------------------------------------------------------------------------

std::string FurtherRaftLogs::DirectoryOf(const std::string& data_dir, uint32_t group) {
  return data_dir + "/" + NameOf(group);
}

Result<std::unique_ptr<txlog::DecisionLog>> FurtherRaftLogs::Open(const GroupStart& start,
                                                                  const MoreGroups& with,
                                                                  txlog::Listener& listener) {
  if (Status made = Make(start, with); !made.ok()) return made;
  txlog::ReplicatedLogOptions log = options_;
  log.directory = DirectoryOf(log.directory, start.group);
  auto opened = txlog::ReplicatedLog::OpenBeside(first_, start.group, std::move(log), listener);
  if (!opened.ok()) return opened.status();
  return std::unique_ptr<txlog::DecisionLog>(*std::move(opened));
}

uint32_t FurtherRaftLogs::CountOnDisk() const {
  uint32_t count = 1;
  std::error_code error;
  while (std::filesystem::exists(DirectoryOf(options_.directory, count), error)) ++count;
  return count;
}

// The directory is built under a temporary name, so an existing one is complete. A lost directory
// must not be recreated, because this node could then vote twice.
Status FurtherRaftLogs::Make(const GroupStart& start, const MoreGroups& with) {
  namespace fs = std::filesystem;
  const std::string& home = options_.directory;
  const std::string place = DirectoryOf(home, start.group);
  const std::string made = NameOf(start.group) + ".made";
  txlog::PosixDisk disk;
  std::error_code error;
  const std::vector<txlog::Member> members = MembersOf(with);
  const bool first = std::ranges::any_of(
      members, [&](const txlog::Member& member) { return member.id == options_.node_id; });
  if (!fs::exists(place, error)) {
    if (fs::exists(home + "/" + made, error)) {
      return DataLoss("directory " + place +
                      " is missing, along with this node's votes: restore it, or remove the node "
                      "from the cluster (assentctl member remove) and add one with a new id");
    }
    if (with.restored && first) {
      return DataLoss("directory " + place + " is missing: the restore was interrupted. Empty " +
                      home + ", and retry");
    }
    const std::string beside = place + ".new";
    fs::remove_all(beside, error);
    txlog::NodeIdentity identity = first_.identity();
    identity.directory = SystemRandom64();
    identity.first_members = 0;
    if (first) identity.first_members = txlog::DigestOf(members);
    Status created =
        first ? txlog::BootstrapGroup(disk, beside, identity, RecordCodec().Encode(start), members)
              : txlog::BootstrapJoining(disk, beside, identity);
    if (!created.ok()) return created;
    if (Status s = disk.Rename(beside, place); !s.ok()) return s;
    if (Status s = disk.SyncDirectory(home); !s.ok()) return s;
    LogInfo("group_made", {{"group", start.group}, {"first_member", first}});
  }
  if (fs::exists(home + "/" + made, error)) return Ok();
  return txlog::ReplaceFile(disk, home, made, {"\n"});
}

// ---- etcd ---------------------------------------------------------------------------------------

std::string FurtherEtcdLogs::PrefixOf(const std::string& first_prefix, const GroupStart& group) {
  return first_prefix + "/further/" + std::to_string(group.incarnation) + "/" +
         std::to_string(group.group);
}

Result<std::unique_ptr<txlog::DecisionLog>> FurtherEtcdLogs::Open(const GroupStart& start,
                                                                  const MoreGroups& with,
                                                                  txlog::Listener& listener) {
  txlog::EtcdLogOptions log;
  {
    const MutexLock lock(mutex_);
    log = options_;
  }
  const std::string mark =
      log.prefix + "/made/" + std::to_string(start.incarnation) + "/" + std::to_string(start.group);
  log.first_prefix = log.prefix;
  log.prefix = PrefixOf(log.prefix, start);
  if (!with.restored) {
    const Status made =
        txlog::etcd::BootstrapGroupOnce(log.client, log.prefix, {start.cluster_uuid, start.cluster},
                                        RecordCodec().Encode(start), mark);
    if (!made.ok()) return made;
  }
  auto opened = txlog::EtcdLog::Open(std::move(log), listener);
  if (with.restored && opened.status().code() == Code::kFailedPrecondition) {
    return DataLoss(
        opened.status().message() +
        ". If the restore was interrupted, remove all keys under etcd_prefix, and retry");
  }
  if (!opened.ok()) return opened.status();
  const MutexLock lock(mutex_);
  opened_.push_back(opened->get());
  return std::unique_ptr<txlog::DecisionLog>(*std::move(opened));
}

void FurtherEtcdLogs::Renew(const std::string& password) {
  const MutexLock lock(mutex_);
  options_.client.password = password;
  for (txlog::EtcdLog* log : opened_) log->Renew(password);
}

}  // namespace assent::coordinator
