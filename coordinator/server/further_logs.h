// Where the logs of the groups beside group 0 are: each is made when it is opened first.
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
  // `start` is the group's first record, and `with` the one of group 0 that adds it. One thread at
  // a time. RESOURCE_EXHAUSTED, UNAVAILABLE: it may be tried again. DATA_LOSS: it was there once.
  virtual Result<std::unique_ptr<txlog::DecisionLog>> Open(const GroupStart& start,
                                                           const MoreGroups& with,
                                                           txlog::Listener& listener) = 0;
  // So many groups, with group 0, have a log on this node's own disk.
  virtual uint32_t CountOnDisk() const { return 1; }
};

// In directories below that of group 0, whose thread and connections they share.
class FurtherRaftLogs final : public FurtherLogs {
 public:
  static std::string DirectoryOf(const std::string& data_dir, uint32_t group);

  // Both of group 0, whose log must outlive those that are opened.
  FurtherRaftLogs(txlog::ReplicatedLog& first, txlog::ReplicatedLogOptions options)
      : first_(first), options_(std::move(options)) {}

  Result<std::unique_ptr<txlog::DecisionLog>> Open(const GroupStart& start, const MoreGroups& with,
                                                   txlog::Listener& listener) override;
  uint32_t CountOnDisk() const override;

 private:
  // Makes the directory of this group, if it was never there.
  Status Make(const GroupStart& start, const MoreGroups& with);

  txlog::ReplicatedLog& first_;
  const txlog::ReplicatedLogOptions options_;
};

// Below the prefix of group 0, each with a lease of its own.
class FurtherEtcdLogs final : public FurtherLogs {
 public:
  // It names the incarnation, so that nothing is taken up that an earlier cluster has left there.
  static std::string PrefixOf(const std::string& first_prefix, const GroupStart& group);

  explicit FurtherEtcdLogs(txlog::EtcdLogOptions first) : options_(std::move(first)) {}

  Result<std::unique_ptr<txlog::DecisionLog>> Open(const GroupStart& start, const MoreGroups& with,
                                                   txlog::Listener& listener) override
      EXCLUDES(mutex_);
  // As txlog::EtcdLog::Renew, while all logs that were opened are there. Any thread.
  void Renew(const std::string& password) EXCLUDES(mutex_);

 private:
  Mutex mutex_;
  txlog::EtcdLogOptions options_ GUARDED_BY(mutex_);
  std::vector<txlog::EtcdLog*> opened_ GUARDED_BY(mutex_);
};

}  // namespace assent::coordinator
