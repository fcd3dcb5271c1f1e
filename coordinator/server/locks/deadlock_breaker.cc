#include "coordinator/server/locks/deadlock_breaker.h"

#include <string>
#include <utility>

namespace assent::coordinator {
namespace {

// A source that belongs to no agent. Its name is shown to users.
const Deadlocks::Source kNamedLocks{.link = 0, .resource = "the named locks"};

}  // namespace

void DeadlockBreaker::Hear(const AgentRegistry::Link& link, const link::LockWaits& seen) {
  Hear({.link = link.id, .resource = seen.resource}, seen);
}

void DeadlockBreaker::Hear(const GroupNote& note) {
  if (note.kind != GroupNote::Kind::kDeadlock) return ages_.Hear(note);
  for (const Gtrid& victim : note.gtrids) {
    live_.Deliver(victim, DeadlockFound{.resource = note.resource,
                                        .message = note.message,
                                        .self = note.gtrids.size() > 1});
  }
}

// Another group's transaction that is already decided stops waiting almost immediately.
bool DeadlockBreaker::IsUndecided(const Gtrid& gtrid) const {
  if (!node_.Ready() || !node_.IsOfFurtherGroup(gtrid)) return live_.IsUndecided(gtrid);
  return !victims_.contains(gtrid);
}

Deadlocks::Known DeadlockBreaker::Known() {
  std::erase_if(victims_, [this](const auto& one) { return one.second <= node_.now(); });
  return {.undecided = [this](const Gtrid& gtrid) { return IsUndecided(gtrid); },
          .begun_at = [this](const Gtrid& gtrid) { return ages_.BegunAt(gtrid); }};
}

void DeadlockBreaker::Hear(const Deadlocks::Source& source, const link::LockWaits& seen) {
  ActOn(deadlocks_.Hear(source, seen, Known()));
}

void DeadlockBreaker::GoOn() {
  LookAtLocks();
  while (ages_.GoOn()) ActOn(deadlocks_.Judge(Known()));
}

void DeadlockBreaker::ActOn(const Deadlocks::Findings& found) {
  for (const auto& deadlock : found.deadlocks) Break(deadlock);
  if (found.look_again.empty()) return;
  const AppWork work = AppHeldWork();
  bool own = false;
  for (const Deadlocks::Source& asked : found.look_again) {
    if (AgentRegistry::Link* link = node_.agents().Find(asked.link))
      Ask(*link, asked.resource, work);
    own = own || asked == kNamedLocks;
  }
  if (own) HearLocks();
}

void DeadlockBreaker::LookAtLocks() {
  if (!locks_.HasTransactionRequests() && !locks_told_) {
    next_look_.reset();
    return;
  }
  if (next_look_ && node_.now() < *next_look_) return;
  // The check is delayed, since most waits are brief.
  if (next_look_) HearLocks();
  next_look_ = node_.now() + kAgain;
  node_.timers().Add(*next_look_);
}

void DeadlockBreaker::HearLocks() {
  link::LockWaits seen{.resource = kNamedLocks.resource, .round = deadlocks_.round()};
  for (const LockQueues::Wait& wait : locks_.Waits()) {
    seen.waits.push_back({.waiter = wait.waiter, .holder = wait.holder, .wait = wait.number});
  }
  locks_told_ = !seen.waits.empty();
  Hear(kNamedLocks, seen);
}

void DeadlockBreaker::LookAtApplications() {
  const AppWork work = AppHeldWork();
  std::set<std::string> told = std::exchange(named_in_, {});
  // Group 0 resends its sessions in each round. Other groups must report when theirs are released.
  if (!node_.table().group() || node_.table().group()->group == 0) told.clear();
  for (const auto& [resource, held] : work) {
    if (node_.now() - kFirstLook >= held.since) named_in_.insert(resource);
  }
  told.insert(named_in_.begin(), named_in_.end());
  for (const std::string& resource : told) {
    // Each agent sees all sessions, but knows the owners only of its own and of those sent to it.
    // The agent that has to end a wait must have seen it.
    for (const LinkId id : node_.agents().AnnouncingLinks(resource)) {
      AgentRegistry::Link& link = *node_.agents().Find(id);
      // A bypassed agent may reach the same server, and must not end these sessions there.
      const bool usable = !link.troubles.contains(resource) && link.WhyRefused(resource).empty();
      if (usable || link.Serves(resource)) Ask(link, resource, work);
    }
  }
  watches_app_held_ = !with_app_held_.empty();
  if (watches_app_held_) node_.timers().Add(node_.now() + kAgain, [this] { LookAtApplications(); });
}

void DeadlockBreaker::Ask(AgentRegistry::Link& link, const std::string& resource,
                          const AppWork& work) const {
  link::LocksAsked asked{.resource = resource, .round = deadlocks_.round()};
  if (auto held = work.find(resource); held != work.end()) asked.sessions = held->second.sessions;
  link.gathered.lock_looks.push_back(std::move(asked));
}

void DeadlockBreaker::Break(const std::vector<Deadlocks::Step>& deadlock) {
  // Long cycles are truncated, since the rest adds little for the reader.
  constexpr size_t kShownMax = 8;
  std::string message = "deadlock detected: the transaction waited in " + deadlock.front().resource;
  for (size_t i = 1; i < deadlock.size() && i < kShownMax; ++i) {
    message += " for " + ToString(deadlock[i].waiter) + ", which waited in " + deadlock[i].resource;
  }
  if (deadlock.size() > kShownMax) {
    message += " for the first of " + std::to_string(deadlock.size() - kShownMax) + " more";
  }
  message += deadlock.size() > kShownMax ? ", the last of which waited for it" : " for it";
  GroupNote note{.kind = GroupNote::Kind::kDeadlock,
                 .gtrids = {deadlock.front().waiter},
                 .resource = deadlock.front().resource,
                 .message = std::move(message)};
  if (deadlock.size() == 1 && note.resource != kNamedLocks.resource) {
    note.gtrids.push_back(deadlock.front().waiter);
    note.message =
        "a branch waited in " + note.resource +
        " for a lock that another branch of the same transaction holds. A called service "
        "has its own database session, so it can't change rows that its caller or an "
        "earlier call has locked: change each row in one place";
  }
  if (!node_.IsOfFurtherGroup(note.gtrids.front())) return Hear(note);
  // By then agents have seen the victim end, unless its group missed the note.
  constexpr std::chrono::seconds kGone{2};
  victims_[note.gtrids.front()] = node_.now() + kGone;
  node_.Note(note);
}

void DeadlockBreaker::NoteAppHeld(const Gtrid& gtrid) {
  if (!std::exchange(watches_app_held_, true)) {
    node_.timers().Add(node_.now() + kFirstLook, [this] { LookAtApplications(); });
  }
  // The branches of a transaction are usually registered consecutively.
  if (with_app_held_.empty() || with_app_held_.back() != gtrid) with_app_held_.push_back(gtrid);
}

DeadlockBreaker::AppWork DeadlockBreaker::AppHeldWork() {
  AppWork work;
  std::erase_if(with_app_held_, [&](const Gtrid& gtrid) {
    const bool granted = live_.Granted(gtrid) != nullptr;
    if (!granted && !live_.IsUndecided(gtrid)) return true;
    const LiveTransaction& live = live_.all().at(gtrid);
    // Agents end the session of a one-phase commit that is no longer listed.
    const MonotonicTime overdue = live.times.commit_asked + std::chrono::seconds(1);
    if (granted && node_.now() < overdue) return false;
    if (granted && node_.now() > std::max(live.deadline, overdue + std::chrono::seconds(1)))
      return true;
    for (const CommitProtocol::Branch& branch : live.core->branches()) {
      if (!branch.app_held || branch.app_held->connection_id.empty()) continue;
      AppSessions& there = work[branch.gid.bqual.resource];
      there.sessions.push_back(
          {branch.app_held->connection_id, gtrid, branch.gid.bqual,
           std::chrono::floor<std::chrono::milliseconds>(node_.now() - branch.app_held->named),
           branch.app_held->promoted, branch.app_held->local_name});
      if (!granted && branch.phase != CommitProtocol::BranchPhase::kOpen) continue;
      there.since = std::min(there.since, live.holders[branch.gid.bqual.branch].times.registered);
    }
    return false;
  });
  return work;
}

}  // namespace assent::coordinator
