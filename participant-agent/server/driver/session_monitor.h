// Has the sessions of aborted branches ended, and reports those that remain
// (core/abandoned_sessions.h).
#pragma once

#include <map>
#include <optional>
#include <string>

#include "participant-agent/core/abandoned_sessions.h"
#include "participant-agent/server/driver/health_reporter.h"

namespace assent::agent {

class SessionMonitor {
 public:
  SessionMonitor(const Journal& journal, const Clock& clock, Coordinators& coordinators,
                 Resources& resources, const BranchTable& branches, HealthReporter& health)
      : journal_(journal),
        clock_(clock),
        coordinators_(coordinators),
        resources_(resources),
        branches_(branches),
        health_(health) {}

  void Tick(MonotonicTime now);
  void Hear(const AgentOutput& said);
  void OnNewLeader(const Peer& leader);
  void On(SessionsRead& event);
  void Remove(const std::string& name) {
    watches_.erase(name);
    failed_samples_.erase(name);
  }
  // The rollback of a prepared branch that stays attached to a session that only an earlier leader
  // has named. Unset for any other reply.
  std::optional<link::FinishOrder> RollbackWithSession(const link::InquiryReply& reply);

 private:
  bool HasAllLeaders() const;
  void NoteOwnSessions(MonotonicTime now, const Resource& resource);
  void Inquire(const Gid& gid);

  const Journal& journal_;
  const Clock& clock_;
  Coordinators& coordinators_;
  Resources& resources_;
  const BranchTable& branches_;
  HealthReporter& health_;
  std::map<std::string, AbandonedSessions> watches_;  // By resource.
  std::map<std::string, int> failed_samples_;         // Consecutive ones, by resource.
  std::map<uint32_t, uint64_t> terms_;                // Of the last leader, by group.
  MonotonicTime due_;
  MonotonicTime new_leader_at_;
  std::optional<MonotonicTime> led_at_;  // The last time at which every group had a leader.
};

}  // namespace assent::agent
