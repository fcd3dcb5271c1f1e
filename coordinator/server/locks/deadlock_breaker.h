// Collects wait-for edges from agents and rolls back one transaction of each deadlock
// (coordinator/core/locks/deadlocks.h). Group 0 does this for all groups.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordinator/core/locks/deadlocks.h"
#include "coordinator/server/locks/locks.h"
#include "coordinator/server/locks/transaction_ages.h"
#include "coordinator/server/state/node.h"
#include "coordinator/server/transactions/live_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class DeadlockBreaker {
 public:
  // From the registration of an app-held branch to the first check of its session.
  static constexpr std::chrono::milliseconds kFirstLook{200};

  DeadlockBreaker(Node& node, LiveTransactions& live, const Locks& locks)
      : node_(node),
        live_(live),
        locks_(locks),
        ages_(node, live),
        deadlocks_(static_cast<uint64_t>(node.now().time_since_epoch().count())) {}

  void Hear(const AgentRegistry::Link& link, const link::LockWaits& seen);
  // kDeadlock, kHowOld and kAges.
  void Hear(const GroupNote& note);
  void Close(LinkId link) { deadlocks_.Close(link); }
  // Agents do not watch the sessions of applications, so they are asked periodically.
  void NoteAppHeld(const Gtrid& gtrid);
  // After each batch of events.
  void GoOn();

 private:
  struct AppSessions {
    std::vector<link::AppSession> sessions;
    MonotonicTime since = MonotonicTime::max();  // Of the oldest open branch.
  };
  using AppWork = std::map<std::string, AppSessions>;  // Of undecided transactions, by resource.

  // The polling interval while applications hold branches.
  static constexpr std::chrono::milliseconds kAgain{150};

  void Hear(const Deadlocks::Source& source, const link::LockWaits& seen);
  bool IsUndecided(const Gtrid& gtrid) const;
  Deadlocks::Known Known();
  void ActOn(const Deadlocks::Findings& found);
  // Checks the transactions that wait for named locks.
  void LookAtLocks();
  void LookAtApplications();
  AppWork AppHeldWork();
  void HearLocks();
  void Ask(AgentRegistry::Link& link, const std::string& resource, const AppWork& work) const;
  void Break(const std::vector<Deadlocks::Step>& deadlock);

  Node& node_;
  LiveTransactions& live_;
  const Locks& locks_;
  TransactionAges ages_;
  std::optional<MonotonicTime> next_look_;  // Next check of named locks.
  bool locks_told_ = false;                 // The last check found waits.
  std::map<Gtrid, MonotonicTime>
      victims_;                       // Of other groups, and until when they count as aborted.
  std::set<std::string> named_in_;    // Resources whose agents were sent sessions in the last poll.
  std::vector<Gtrid> with_app_held_;  // Some may have ended.
  bool watches_app_held_ = false;     // The timer is set.
  Deadlocks deadlocks_;
};

}  // namespace assent::coordinator
