// The groups of coordinators beside group 0 that this node is a member of
// (docs/operations/scaling.md): opens them as the log of group 0 says, runs their drivers, and has
// them kept in order.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "base/metrics/page.h"
#include "base/mutex.h"
#include "base/status.h"
#include "coordinator/server/driver/drivers.h"
#include "coordinator/server/driver/group_keeper.h"
#include "coordinator/server/further_logs.h"
#include "coordinator/server/state/limits.h"

namespace assent::coordinator {

struct FurtherGroupsOptions {
  Limits limits;  // Of each.
  uint64_t node_id = 0;
  GroupKeeper::Members members = GroupKeeper::Members::kOwn;
  // Called when this node begins (true) or ceases to lead one of them.
  std::function<void(bool)> on_serving;
  // Called once there are more to dial than agents know.
  std::function<void()> on_opened;
  std::function<void(TransactionView)> take_traced;  // As Node::take_traced.
  // Called, on any thread, when the node must not go on. Must end the process.
  std::function<void(Status)> on_fatal;
};

// Thread-safe, but for Start, Open and Stop, which one thread calls at a time.
class FurtherGroups {
 public:
  // All must outlive this object.
  FurtherGroups(Drivers& drivers, FurtherLogs& logs, const Clock& clock, const Codec& codec,
                FurtherGroupsOptions options);
  // Closes the logs. Nobody may use the drivers any more.
  ~FurtherGroups();

  // Opens those that are on its disk, before group 0 has told anything. A node that was removed
  // from group 0 is told nothing any more, and the others may need its vote to follow.
  void Start() EXCLUDES(mutex_);
  // Never blocks: they are opened soon.
  void Open(GroupsTold told) EXCLUDES(mutex_);
  // Ends the drivers, whose calls are answered. No group is opened any more.
  void Stop() EXCLUDES(mutex_);

  void Expose(metrics::Page& page) const EXCLUDES(mutex_);
  // For health checks, as of WhyNotServing.
  std::vector<std::string> WhyNotServing() const EXCLUDES(mutex_);

 private:
  struct Member;

  void Run() EXCLUDES(mutex_);
  Status OpenAll(const GroupsTold& told) EXCLUDES(mutex_);
  Status OpenOne(const GroupStart& start, const MoreGroups& with) EXCLUDES(mutex_);

  Drivers& drivers_;
  FurtherLogs& logs_;
  const Clock& clock_;
  const Codec& codec_;
  const FurtherGroupsOptions options_;
  const uint32_t on_disk_;  // At the start.
  GroupKeeper keeper_;      // Of the thread.

  mutable Mutex mutex_;
  CondVar changed_;
  std::optional<GroupsTold> told_ GUARDED_BY(mutex_);  // Not opened yet.
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::map<uint32_t, std::unique_ptr<Member>> members_ GUARDED_BY(mutex_);

  std::thread thread_;  // None as long as there is one group.
};

}  // namespace assent::coordinator
