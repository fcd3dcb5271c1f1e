// Storage for the logs of groups other than group 0. Each is created when first opened.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/mutex.h"
#include "base/status.h"
#include "coordinator/core/decision_table.h"
#include "txlog/etcd/etcd_log.h"
#include "txlog/replicated/replicated_log.h"

namespace assent::coordinator {

class FurtherLogs {
 public:
  virtual ~FurtherLogs() = default;
  // `start` is the group's first record, `with` the group 0 record that adds it. Not thread-safe.
  // RESOURCE_EXHAUSTED and UNAVAILABLE are transient. DATA_LOSS: the log existed and is gone.
  virtual Result<std::unique_ptr<txlog::DecisionLog>> Open(const GroupStart& start,
                                                           const MoreGroups& with,
                                                           txlog::Listener& listener) = 0;
  // The number of groups, including group 0, with a log on the local disk.
  virtual uint32_t CountOnDisk() const { return 1; }
};

// In directories below that of group 0, whose thread and connections they share.
class FurtherRaftLogs final : public FurtherLogs {
 public:
  static std::string DirectoryOf(const std::string& data_dir, uint32_t group);

  // Both arguments belong to group 0, whose log must outlive the logs opened here.
  FurtherRaftLogs(txlog::ReplicatedLog& first, txlog::ReplicatedLogOptions options)
      : first_(first), options_(std::move(options)) {}

  Result<std::unique_ptr<txlog::DecisionLog>> Open(const GroupStart& start, const MoreGroups& with,
                                                   txlog::Listener& listener) override;
  uint32_t CountOnDisk() const override;

 private:
  // Creates the group's directory if it has never existed.
  Status Make(const GroupStart& start, const MoreGroups& with);

  txlog::ReplicatedLog& first_;
  const txlog::ReplicatedLogOptions options_;
};

// Below the prefix of group 0, each with a lease of its own.
class FurtherEtcdLogs final : public FurtherLogs {
 public:
  // Includes the incarnation, so that keys left by an earlier cluster are never reused.
  static std::string PrefixOf(const std::string& first_prefix, const GroupStart& group);

  explicit FurtherEtcdLogs(txlog::EtcdLogOptions first) : options_(std::move(first)) {}

  Result<std::unique_ptr<txlog::DecisionLog>> Open(const GroupStart& start, const MoreGroups& with,
                                                   txlog::Listener& listener) override
      EXCLUDES(mutex_);
  // See txlog::EtcdLog::Renew. All opened logs must still exist. Thread-safe.
  void Renew(const std::string& password) EXCLUDES(mutex_);

 private:
  Mutex mutex_;
  txlog::EtcdLogOptions options_ GUARDED_BY(mutex_);
  std::vector<txlog::EtcdLog*> opened_ GUARDED_BY(mutex_);
};

}  // namespace assent::coordinator
