// Collects the state of the cluster for the console, from this node and the others.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/health/cluster_state.h"
#include "base/mutex.h"
#include "coordinator/server/api/console.h"

namespace assent::coordinator {

// One group at one coordinator.
struct AskedNode {
  std::shared_ptr<http_api::ClosableChannel> channel;  // Null: every call fails.
  uint32_t group = 0;
  bool in_process = false;

  // `method` is such as "AdminService.GetStatus".
  grpc::Status Ask(const std::string& method, const google::protobuf::Message& request,
                   google::protobuf::Message* reply) const;
};

// Thread-safe.
class ConsoleSurvey {
 public:
  struct Seen {
    health::ClusterState cluster;
    std::vector<AskedNode> leaders;  // By group.
  };

  ConsoleSurvey(std::shared_ptr<http_api::ClosableChannel> own, DialNode dial)
      : own_(std::move(own)), dial_(std::move(dial)) {}

  AskedNode own() const { return {.channel = own_, .in_process = true}; }
  // `status` is this node's. Groups and nodes are asked in parallel.
  Seen Take(const v1::GetStatusReply& status) EXCLUDES(mutex_);
  // Sets `leader` if the group's leader answers.
  health::GroupState AskGroup(uint32_t group, AskedNode* leader) EXCLUDES(mutex_);

 private:
  health::NodeState AskNode(const std::string& address) EXCLUDES(mutex_);
  std::shared_ptr<http_api::ClosableChannel> ChannelTo(const std::string& address) EXCLUDES(mutex_);

  const std::shared_ptr<http_api::ClosableChannel> own_;
  const DialNode dial_;
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<http_api::ClosableChannel>> channels_ GUARDED_BY(mutex_);
};

}  // namespace assent::coordinator
