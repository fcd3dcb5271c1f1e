// Takes the access policy from the coordinators, and reports this agent's denials to them.
#pragma once

#include "base/access/guard.h"
#include "participant-agent/server/driver/coordinators.h"

namespace assent::agent {

class PolicySync {
 public:
  PolicySync(const Journal& journal, DedupLog& log, Coordinators& coordinators)
      : journal_(journal), log_(log), coordinators_(coordinators) {}

  // Without a guard, the other methods do nothing.
  void Attach(access::Guard& guard) { guard_ = &guard; }

  void Welcomed(const Peer& peer, const access::PolicyRecord& policy);
  void Take(const access::PolicyRecord& policy);
  // Only a leader shows that there is no policy; a follower may not have read it yet.
  void OnLeader(const Peer& peer);
  void Tick(MonotonicTime now);

  bool enforced() const;

 private:
  const Journal& journal_;
  DedupLog& log_;
  Coordinators& coordinators_;
  access::Guard* guard_ = nullptr;
  bool unreadable_ = false;  // The cluster has a policy that this version cannot parse.
  access::Report reported_;
  MonotonicTime next_report_{};
};

}  // namespace assent::agent
