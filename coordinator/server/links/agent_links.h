// Accepts agent links, sends heartbeats on them, and closes those that time out.
#pragma once

#include <atomic>
#include <chrono>
#include <set>
#include <thread>

#include "assent/v1/agent_link.grpc.pb.h"
#include "base/clock.h"
#include "base/direct/server.h"
#include "base/mutex.h"
#include "base/rpc/link_metrics.h"
#include "coordinator/server/driver/drivers.h"
#include "coordinator/server/links/agent_link.h"

namespace assent::coordinator {

struct LinkTimes {
  // The longest interval between outgoing messages.
  std::chrono::milliseconds heartbeat{300};
  // A link that receives nothing for this long is closed.
  std::chrono::milliseconds silence_max{3'000};
};

class AgentLinks final : public v1::AgentLink::CallbackService {
 public:
  // The arguments must outlive this object, which must outlive the gRPC server.
  AgentLinks(const Drivers& drivers, access::Guard& guard, uint64_t node_id, const Clock& clock,
             LinkTimes times);
  ~AgentLinks() override;

  grpc::ServerBidiReactor<v1::AgentMessage, v1::CoordinatorMessage>* Connect(
      grpc::CallbackServerContext* context) override EXCLUDES(mutex_);

  // For DIRECT_PURPOSE_LINK. This object must outlive the connections.
  direct::MakeHandler DirectLinks();

  // Makes every agent reconnect, so that it learns the number of groups.
  void Renew() EXCLUDES(mutex_);

  const rpc::LinkMetrics& metrics() const { return metrics_; }

 private:
  class DirectHandler;

  void Watch() EXCLUDES(mutex_);
  void Add(AgentLink* link) EXCLUDES(mutex_);
  void Remove(AgentLink* link) EXCLUDES(mutex_);

  const LinkTimes times_;
  std::atomic<LinkId> next_id_{1};
  rpc::LinkMetrics metrics_;
  const LinkShared shared_;

  Mutex mutex_;
  CondVar changed_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::set<AgentLink*> open_ GUARDED_BY(mutex_);
  std::thread watcher_;
};

}  // namespace assent::coordinator
