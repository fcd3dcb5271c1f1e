#include "participant-agent/server/driver/lock_monitor.h"

#include <algorithm>
#include <utility>

namespace assent::agent {
namespace {

// Interprets an error of FinishSession::LockWaits.
LockWatch::Failure FailureOf(Code code) {
  if (code == Code::kUnavailable) return LockWatch::Failure::kTransient;
  return code == Code::kAborted ? LockWatch::Failure::kTooSoon : LockWatch::Failure::kRefused;
}

}  // namespace

MonotonicTime LockMonitor::Tick(MonotonicTime now) {
  const Peer* leader = coordinators_.Leader();
  if (!options_.find_deadlocks || leader == nullptr || !leader->takes_lock_waits) {
    return MonotonicTime::max();
  }
  if (now >= long_work_due_) long_work_due_ = FindLongWork(now);
  MonotonicTime next = timers_.all().empty() ? MonotonicTime::max() : long_work_due_;
  for (auto& [name, resource] : resources_.all()) {
    if (resource.withheld()) continue;
    LockWatch& watch = watches_.at(name);
    const bool slow = slow_.contains(&resource);
    if (watch.IsDue(now, slow)) {
      watch.Begin(now, OwnersOf(resource));
      resource.database().ReadLocks();
    }
    next = std::min(next, watch.Next(slow));
  }
  return next;
}

// Once a prepared branch is detached from its session, a pool may lend that session to another
// transaction.
void LockMonitor::Ask(link::LocksAsked asked, uint32_t group) {
  const Resource* resource = resources_.Find(asked.resource);
  if (resource == nullptr) return;
  if (!resource->TiesPrepared() && !asked.sessions.empty()) {
    std::multiset<std::pair<std::string, Gtrid>> left;
    for (const auto& [gid, live] : branches_.all()) {
      if (live.resource != resource || !live.app.has_value() || !live.core.prepared()) continue;
      left.emplace(live.app->connection_id, gid.gtrid);
    }
    std::erase_if(asked.sessions, [&left](const link::AppSession& one) {
      // A later join may have opened another branch on the same session.
      return !left.extract({one.connection_id, one.gtrid}).empty();
    });
  }
  watches_.at(asked.resource).Ask(clock_.Now(), asked, group);
}

void LockMonitor::On(LocksRead& event) {
  Resource& resource = resources_.At(event.resource);
  LockWatch& watch = watches_.at(event.resource);
  const MonotonicTime now = clock_.Now();
  if (!event.waits.ok()) {
    const Status& status = event.waits.status();
    const LockWatch::Failure failure = FailureOf(status.code());
    watch.Failed(now, failure);
    const bool lasts = failure == LockWatch::Failure::kRefused || watch.blind();
    return log_.Write(lasts ? LogLevel::kWarning : LogLevel::kDebug, "deadlocks_unseen",
                      event.resource + (lasts ? "/locks" : "/locks now"),
                      {{"resource", event.resource},
                       {"effect", "a deadlock with other databases lasts until a timeout"},
                       {"remedy", status.message()}});
  }
  LockWatch::Detached detached;
  if (resource.TiesPrepared()) {
    detached.emplace();
  } else if (event.prepared) {
    detached.emplace();
    // The agent has no state for a branch that was registered at the coordinator.
    std::map<Gid, std::string> named = watch.NamedSessions();
    for (const adapters::PreparedBranch& branch : *event.prepared) {
      const LiveBranch* live = branches_.Find(branch.gid);
      const bool app_held = live != nullptr && live->app.has_value();
      if (app_held && live->core.prepared()) continue;  // Ask has dropped its session.
      if (live != nullptr && !app_held && !live->open_key.empty()) continue;  // Opened here.
      detached->emplace(branch.gid.gtrid, app_held ? live->app->connection_id : named[branch.gid]);
    }
  }
  std::optional<link::LockWaits> waits =
      watch.Found(now, event.resource, *std::move(event.waits), OwnersOf(resource), detached);
  const Peer* leader = coordinators_.Leader();
  if (waits.has_value() && leader != nullptr) {
    coordinators_.To(*leader).lock_waits.push_back(*std::move(waits));
  }
}

void LockMonitor::EndWait(Resource& resource, const std::string& connection_id,
                          const Gtrid& gtrid) {
  const branch::LockWait* wait = watches_.at(resource.name()).WaitOf(connection_id, gtrid);
  if (wait != nullptr) resource.database().EndWait(*wait);
}

// Finds the active branches by their deadline timers. Returns the earliest time at which another
// statement can become slow.
MonotonicTime LockMonitor::FindLongWork(MonotonicTime now) {
  MonotonicTime next = now + LockWatch::kPatience;
  slow_.clear();
  for (const Timer& timer : timers_.all()) {
    if (timer.kind != Timer::Kind::kDeadline) continue;
    const LiveBranch* live = branches_.Find(timer.gid);
    if (live == nullptr || !live->core.working()) continue;
    const MonotonicTime is_long = live->works_since + LockWatch::kPatience;
    if (is_long <= now) {
      slow_.insert(live->resource);
    } else {
      next = std::min(next, is_long);
    }
  }
  return next;
}

LockWatch::Owners LockMonitor::OwnersOf(const Resource& resource) const {
  LockWatch::Owners owners;
  for (const LentSession& lent : resource.database().Lent()) {
    const LiveBranch* live = branches_.Find(lent.gid);
    if (live != nullptr && live->session == lent.session && !lent.id.empty()) {
      owners.emplace(lent.id, lent.gid.gtrid);
    }
  }
  return owners;
}

}  // namespace assent::agent
