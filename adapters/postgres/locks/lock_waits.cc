#include "adapters/postgres/locks/lock_waits.h"

#include <algorithm>
#include <string>
#include <unordered_map>
#include <utility>

#include "adapters/common/xid.h"
#include "adapters/postgres/locks/locks.h"

namespace assent::adapters::postgres {
namespace {

using branch::LockWait;

// Identifies the wait of the pg_locks row `w`. PostgreSQL 13 has no waitstart, so there only the
// lock and the transaction identify it.
std::string NameOf() {
  return "concat_ws('/', to_jsonb(w) ->> 'waitstart', w.virtualtransaction, " + ObjectOf("w") + ")";
}

std::string WaitersSql() {
  return "SELECT w.pid, " + NameOf() + ", " + ObjectOf("w") +
         ", w.mode, array_to_string(pg_blocking_pids(w.pid), ','),"
         " (w.locktype NOT IN ('transactionid', 'virtualxid', 'relation', 'object'))::int FROM "
         "pg_locks w"
         " WHERE NOT w.granted AND w.pid IS NOT NULL"
         " ORDER BY to_jsonb(w) ->> 'waitstart' COLLATE \"C\", w.pid LIMIT 1000";
}

// The granted locks on contended objects that are held by prepared branches, or by sessions that
// are themselves waiting. A branch keeps its session's virtual transaction id, or has another after
// a restart; the lock on its own transaction id shows which.
std::string HeldSql() {
  return "WITH l AS MATERIALIZED (SELECT * FROM pg_locks), w AS MATERIALIZED (SELECT DISTINCT " +
         ObjectOf("l") + " AS object FROM l WHERE NOT granted)" +
         " SELECT p.gid, w.object, h.mode, 0" +
         " FROM w JOIN l h ON h.granted AND h.pid IS NULL AND " + ObjectOf("h") +
         " = w.object JOIN l own ON own.virtualtransaction = h.virtualtransaction"
         " AND own.granted AND own.pid IS NULL AND own.locktype = 'transactionid'"
         " JOIN pg_prepared_xacts p ON p.transaction = own.transactionid"
         " UNION ALL SELECT '', w.object, h.mode, h.pid FROM w JOIN l h ON h.granted AND " +
         ObjectOf("h") + " = w.object WHERE h.pid IN (SELECT pid FROM l WHERE NOT granted)";
}

struct Held {
  int pid = 0;  // 0: the prepared branch `gid` holds it.
  Gid gid;
  std::string_view mode;
};

struct Queued {
  int pid = 0;
  std::string_view name;  // Identifies the wait.
  std::string_view object;
  std::string_view mode;
};

// One sample of the lock queues, used to classify the blockers from pg_blocking_pids().
class Queues {
 public:
  Queues(const PgResult& waiters, const PgResult& held) {
    for (int row = 0; row < waiters.rows(); ++row) {
      waiters_.push_back({.pid = static_cast<int>(waiters.Number(row, 0)),
                          .name = waiters.Text(row, 1),
                          .object = waiters.Text(row, 2),
                          .mode = waiters.Text(row, 3)});
      places_.emplace(waiters_.back().pid, row);
    }
    for (int row = 0; row < held.rows(); ++row) {
      Held one{.pid = static_cast<int>(held.Number(row, 3)), .gid = {}, .mode = held.Text(row, 2)};
      if (one.pid == 0) {
        auto gid = ParseGid(held.Text(row, 0));
        if (!gid.ok()) continue;  // It belongs to another program.
        one.gid = *std::move(gid);
      }
      held_[held.Text(row, 1)].push_back(std::move(one));
    }
  }

  // The longest waits first.
  const std::vector<Queued>& waiters() const { return waiters_; }
  // The `blockers` that hold the requested lock, and the nearest one ahead of the waiter in the
  // queue, through which all others are reachable.
  std::vector<int> Nearest(const Queued& waiter, std::vector<int> blockers) const {
    std::sort(blockers.begin(), blockers.end());
    blockers.erase(std::unique(blockers.begin(), blockers.end()), blockers.end());
    int nearest = -1;  // Index in waiters_.
    std::erase_if(blockers, [&](int pid) {
      const auto place = places_.find(pid);
      if (place == places_.end() || Holds(pid, waiter)) return false;
      if (waiters_[static_cast<size_t>(place->second)].object != waiter.object) return false;
      nearest = std::max(nearest, place->second);
      return true;
    });
    if (nearest >= 0) blockers.push_back(waiters_[static_cast<size_t>(nearest)].pid);
    return blockers;
  }
  // The prepared branches that hold a conflicting lock.
  std::vector<Gid> Prepared(const Queued& waiter) const {
    std::vector<Gid> gids;
    const auto held = held_.find(waiter.object);
    if (held == held_.end()) return gids;
    for (const Held& one : held->second) {
      if (one.pid == 0 && Conflict(one.mode, waiter.mode)) gids.push_back(one.gid);
    }
    return gids;
  }

 private:
  bool Holds(int pid, const Queued& waiter) const {
    const auto held = held_.find(waiter.object);
    return held != held_.end() &&
           std::any_of(held->second.begin(), held->second.end(), [&](const Held& one) {
             return one.pid == pid && Conflict(one.mode, waiter.mode);
           });
  }

  std::vector<Queued> waiters_;
  std::unordered_map<int, int> places_;                           // In waiters_, by pid.
  std::unordered_map<std::string_view, std::vector<Held>> held_;  // By object.
};

Status LockWaitStatus(const Failure& failure) {
  constexpr char kInsufficientPrivilege[] = "42501";
  return failure.code == kInsufficientPrivilege ? PermissionDenied(failure.Text())
                                                : Unavailable(failure.Text());
}

}  // namespace

Result<std::vector<LockWait>> ReadLockWaits(Connection& connection) {
  const Answers answers = connection.RunAll(WaitersSql() + "; " + HeldSql());
  if (answers.failure) return LockWaitStatus(*answers.failure);
  const PgResult& rows = answers.results.at(0);
  const Queues queues(rows, answers.results.at(1));
  std::vector<LockWait> waits;
  for (int row = 0; row < rows.rows(); ++row) {
    const Queued& waiter = queues.waiters()[static_cast<size_t>(row)];
    const LockWait wait{.session = std::to_string(waiter.pid),
                        .wait = std::string(waiter.name),
                        .may_end_early = rows.Number(row, 5) != 0};
    for (const int holder : queues.Nearest(waiter, ReadPids(rows.Text(row, 4)))) {
      if (waits.size() >= FinishSession::kLockWaitsMax) return waits;
      if (holder != 0) {
        waits.push_back(wait);
        waits.back().holder = std::to_string(holder);
        continue;
      }
      for (const Gid& gid : queues.Prepared(waiter)) {
        waits.push_back(wait);
        waits.back().prepared = gid;
      }
    }
  }
  return waits;
}

Status EndLockWait(Connection& connection, const LockWait& wait) {
  std::string name;
  for (const char c : wait.wait) name += c == '\'' ? std::string("''") : std::string(1, c);
  const auto ended = connection.Run(
      "SELECT pg_cancel_backend(w.pid) FROM pg_locks w WHERE NOT w.granted AND w.pid = " +
      wait.session + " AND " + NameOf() + " = '" + name + "'");
  const auto* failure = std::get_if<Failure>(&ended);
  return failure == nullptr ? Ok() : LockWaitStatus(*failure);
}

}  // namespace assent::adapters::postgres
