// ABORTs for disconnected agents, sent on reconnection or, for an app-held branch, to the next
// agent of the resource. Bounded: the oldest are dropped first, since their agent may never return.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "coordinator/server/state/node.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class PendingAborts {
 public:
  static constexpr size_t kMax = 10'000;  // Of all agents.

  void Add(const std::string& agent_id, const Gid& gid, const std::optional<AppHeld>& app_held,
           bool deadlock) {
    aborts_.push_back({agent_id, gid, app_held, deadlock});
    if (aborts_.size() > kMax) aborts_.pop_front();
  }
  void SendTo(AgentRegistry::Link& link, const Node& node) {
    std::erase_if(aborts_, [&](const Abort& abort) {
      const bool ours = abort.app_held ? link.Announces(abort.gid.bqual.resource)
                                       : abort.agent_id == link.hello.agent_id;
      if (!ours) return false;
      link.gathered.finishes.push_back({.gid = abort.gid,
                                        .commit = false,
                                        .app_held = node.NewsOf(abort.app_held),
                                        .deadlock = abort.deadlock});
      return true;
    });
  }
  void Clear() { aborts_.clear(); }

 private:
  struct Abort {
    std::string agent_id;
    Gid gid;
    std::optional<AppHeld> app_held;
    bool deadlock = false;
  };

  std::deque<Abort> aborts_;
};

}  // namespace assent::coordinator
