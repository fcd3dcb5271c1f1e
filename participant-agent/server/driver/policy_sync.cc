#include "participant-agent/server/driver/policy_sync.h"

namespace assent::agent {

void PolicySync::Welcomed(const Peer& peer, const access::PolicyRecord& policy) {
  Take(policy);
  if (peer.group == 0 && reported_.version != 0) coordinators_.To(peer).access = reported_;
}

void PolicySync::Take(const access::PolicyRecord& policy) {
  if (guard_ == nullptr) return;
  next_report_ = {};
  const Status installed = guard_->Install(journal_.pin()->group_incarnation, policy);
  if (installed.ok()) return;
  unreadable_ = true;
  log_.Write(LogLevel::kError, "access_policy_unreadable", "policy",
             {{"error", installed.message()}, {"remedy", "upgrade this agent"}});
}

void PolicySync::OnLeader(const Peer& peer) {
  if (guard_ == nullptr || unreadable_) return;
  if (peer.group == 0) guard_->DropUnless(journal_.pin()->group_incarnation);
  guard_->MarkKnown();
}

void PolicySync::Tick(MonotonicTime now) {
  if (guard_ == nullptr || now < next_report_) return;
  next_report_ = now + std::chrono::milliseconds(500);
  access::Report report = guard_->MakeReport();
  if (report == reported_) return;
  reported_ = std::move(report);
  coordinators_.Broadcast(reported_);
}

bool PolicySync::enforced() const {
  const auto active = guard_ == nullptr ? nullptr : guard_->active();
  return active != nullptr && active->policy.enforced;
}

}  // namespace assent::agent
