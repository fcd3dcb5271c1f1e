// The driver's part in deadlocks: it has databases looked at where work takes long, and tells the
// coordinator which transactions wait for which.
#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "participant-agent/server/driver/driver.h"

namespace assent::agent {
namespace {

// What FinishSession::LockWaits means by it.
LockWatch::Failure FailureOf(Code code) {
  if (code == Code::kUnavailable) return LockWatch::Failure::kPassing;
  return code == Code::kAborted ? LockWatch::Failure::kTooSoon : LockWatch::Failure::kRefused;
}

}  // namespace

MonotonicTime Driver::WatchLocks(MonotonicTime now) {
  const Peer* leader = Leader();
  if (!options_.find_deadlocks || leader == nullptr || !leader->takes_lock_waits) {
    return MonotonicTime::max();
  }
  if (now >= long_work_due_) long_work_due_ = FindLongWork(now);
  MonotonicTime next = timers_.empty() ? MonotonicTime::max() : long_work_due_;
  for (auto& [name, resource] : resources_) {
    if (resource.locks.IsDue(now, resource.works_long)) {
      resource.locks.Begin(now, OwnersOf(resource));
      resource.database->ReadLocks();
    }
    next = std::min(next, resource.locks.Next(resource.works_long));
  }
  return next;
}

// Each branch at work has the timer of its deadline. Answers when the next work may be long, at the
// earliest.
MonotonicTime Driver::FindLongWork(MonotonicTime now) {
  MonotonicTime next = now + LockWatch::kPatience;
  for (auto& [name, resource] : resources_) resource.works_long = false;
  for (const Timer& timer : timers_) {
    if (timer.kind != TimerKind::kDeadline) continue;
    const Live* live = Find(timer.gid);
    if (live == nullptr || !live->core.working()) continue;
    const MonotonicTime is_long = live->works_since + LockWatch::kPatience;
    if (is_long <= now) {
      live->resource->works_long = true;
    } else {
      next = std::min(next, is_long);
    }
  }
  return next;
}

LockWatch::Owners Driver::OwnersOf(const Resource& resource) {
  LockWatch::Owners owners;
  for (const LentSession& lent : resource.database->Lent()) {
    const Live* live = Find(lent.gid);
    if (live != nullptr && live->session == lent.session && !lent.id.empty()) {
      owners.emplace(lent.id, lent.gid.gtrid);
    }
  }
  return owners;
}

// Where a prepared branch has left its session, that may be somebody else's by now: pools take it
// back after PREPARE.
void Driver::LookAtLocks(Resource& resource, link::LocksAsked asked, uint32_t group) {
  if (!TiesPrepared(resource) && !asked.sessions.empty()) {
    std::multiset<std::pair<std::string, Gtrid>> left;
    for (const auto& [gid, live] : live_) {
      if (live.resource != &resource || !live.app.has_value() || !live.core.prepared()) continue;
      left.emplace(live.app->connection_id, gid.gtrid);
    }
    std::erase_if(asked.sessions, [&left](const link::AppSession& one) {
      // A later join may have opened another branch on the same session.
      return !left.extract({one.connection_id, one.gtrid}).empty();
    });
  }
  resource.locks.Ask(clock_.Now(), asked, group);
}

void Driver::On(LocksRead& event) {
  Resource& resource = resources_.at(event.resource);
  const MonotonicTime now = clock_.Now();
  if (!event.waits.ok()) {
    const Status& status = event.waits.status();
    const LockWatch::Failure failure = FailureOf(status.code());
    resource.locks.Failed(now, failure);
    const bool lasts = failure == LockWatch::Failure::kRefused || resource.locks.blind();
    return LogNews(lasts ? LogLevel::kWarning : LogLevel::kDebug, "deadlocks_unseen",
                   event.resource + (lasts ? "/locks" : "/locks now"),
                   {{"resource", event.resource},
                    {"effect", "a deadlock with other databases lasts until a time-out"},
                    {"remedy", status.message()}});
  }
  LockWatch::Detached detached;
  if (TiesPrepared(resource)) {
    detached.emplace();
  } else if (event.prepared) {
    detached.emplace();
    for (const adapters::PreparedBranch& branch : *event.prepared) {
      const Live* live = Find(branch.gid);
      const bool app_held = live != nullptr && live->app.has_value();
      if (app_held && live->core.prepared()) continue;  // LookAtLocks has dropped its session.
      if (live != nullptr && !app_held && !live->open_key.empty()) continue;  // Opened here.
      detached->emplace(branch.gid.gtrid, app_held ? live->app->connection_id : "");
    }
  }
  std::optional<link::LockWaits> told = resource.locks.Found(
      now, event.resource, *std::move(event.waits), OwnersOf(resource), detached);
  Peer* leader = Leader();
  if (told.has_value() && leader != nullptr) leader->out.lock_waits.push_back(*std::move(told));
}

}  // namespace assent::agent
