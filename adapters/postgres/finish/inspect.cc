#include "adapters/postgres/finish/inspect.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "adapters/common/inspect.h"
#include "adapters/common/kinds.h"
#include "adapters/common/xid.h"
#include "adapters/postgres/locks/locks.h"
#include "adapters/postgres/sql/evidence.h"

namespace assent::adapters::postgres {
namespace {

using branch::Found;
using branch::HeldLock;
using branch::Inspection;
using branch::WaitingSession;

// No character of a gid or a number needs quoting in an array.
template <typename Items, typename ToText>
std::string ArrayOf(const Items& items, ToText&& to_text) {
  std::string text;
  for (const auto& item : items) {
    const std::string one = to_text(item);
    if (!one.empty()) text += (text.empty() ? "" : ",") + one;
  }
  return "'{" + text + "}'::text[]";
}

constexpr char kPreparedMs[] =
    "greatest(0, extract(epoch FROM clock_timestamp() - p.prepared) * 1000)::bigint::text";

std::string BranchesSql(const std::string& gids) {
  return std::string("SELECT p.gid, age(p.transaction)::text, ") + kPreparedMs +
         " FROM pg_prepared_xacts p WHERE p.database = current_database() AND p.gid = ANY(" + gids +
         ")";
}

// The planner underestimates the size of both views, and would scan all locks for each branch.
constexpr char kPlanForMany[] = "SET LOCAL enable_nestloop = off";

// A prepared branch keeps its session's virtual transaction id, or has another after a restart; the
// lock on its own transaction id shows which. Index locks mirror those of their tables, and add no
// information.
std::string LocksSql(const std::string& gids) {
  return "WITH held AS MATERIALIZED (SELECT * FROM pg_locks WHERE granted AND pid IS NULL)"
         " SELECT p.gid, " +
         ObjectOf("l") +
         ", l.mode, c.oid::regclass::text FROM pg_prepared_xacts p"
         " JOIN held own ON own.locktype = 'transactionid' AND own.transactionid = p.transaction"
         " JOIN held l ON l.virtualtransaction = own.virtualtransaction"
         " LEFT JOIN pg_class c ON c.oid = l.relation AND c.relkind IN ('r', 'p', 'm', 'f', 'v')"
         " AND c.oid <> '" +
         std::string(kPostgresTagTable) +
         "'::regclass"
         " WHERE p.database = current_database() AND p.gid = ANY(" +
         gids + ")";
}

// PostgreSQL 13 has no waitstart, so the statement's start stands in. That is hidden for other
// users without pg_read_all_stats; the duration is then 0, which means unknown.
std::string BlockedSessionsSql() {
  return "SELECT w.pid::text, " + ObjectOf("w") +
         ", w.mode, array_to_string(pg_blocking_pids(w.pid), ','), a.usename, left(a.query, 500),"
         " greatest(0, extract(epoch FROM clock_timestamp()"
         "   - coalesce((to_jsonb(w) ->> 'waitstart')::timestamptz, a.query_start)) * 1000)"
         "::bigint::text"
         " FROM pg_locks w LEFT JOIN pg_stat_activity a ON a.pid = w.pid"
         " WHERE NOT w.granted LIMIT 1000";
}

// An xid that the server has not reached can't have committed there. Run this after the listing,
// which a transaction leaves only when its outcome is recorded.
std::string StatusSql(const std::vector<InspectedBranch>& branches) {
  return "SELECT e, CASE WHEN e::xid8 >= (SELECT pg_snapshot_xmax(pg_current_snapshot())) THEN "
         "'aborted'"
         " ELSE pg_xact_status(e::xid8) END FROM unnest(" +
         ArrayOf(branches,
                 [](const InspectedBranch& one) {
                   const auto evidence = ParseEvidence(one.evidence);
                   return evidence ? std::to_string(evidence->xid) : std::string();
                 }) +
         ") e";
}

std::string AllSql(const std::string& cluster) {
  return std::string("SELECT p.gid, ") + kPreparedMs +
         " FROM pg_prepared_xacts p WHERE p.database = current_database()"
         " AND starts_with(p.gid, 'assent:" +
         cluster + ".')";
}

// The rules of docs/internals/protocols.md, "Heuristic outcomes", for a branch that the server does
// not list.
void JudgeAbsence(InspectedBranch branch, const ServerFacts& server, const VotePositions& positions,
                  const std::map<std::string, std::string>& ended, Inspection* to) {
  auto evidence = ParseEvidence(branch.evidence);
  if (!evidence) return JudgeByJournal(branch, "not listed, and no vote is known", to);
  const bool lost = positions.Has(server, branch.gid, *evidence) == Reached::kNo;
  evidence = positions.AsKnownTo(server, branch.gid, *evidence);
  // The journal's entry refers to a server whose commit may have been lost in a failover.
  if (!SurelyReached(*evidence, server.timeline)) branch.journal = JournalState::kNothing;
  if (evidence->identity != server.identity) {
    to->evidence = "not listed, but it was prepared on " + ToString(evidence->identity) +
                   ", and this is " + ToString(server.identity);
    return;
  }
  if (lost) {
    to->found = Found::kRolledBack;
    to->evidence = "not listed; the server was promoted without having received its PREPARE";
    return;
  }
  const std::string xid = std::to_string(evidence->xid);
  const auto status = ended.find(xid);
  const std::string word = status == ended.end() ? "" : status->second;
  const std::string said = "not listed; pg_xact_status of transaction " + xid + " is " + word;
  if (word == "aborted") {
    to->found = Found::kRolledBack;
    to->evidence = said;
  } else if (word == "committed" && evidence->timeline == server.timeline) {
    to->found = Found::kCommitted;
    to->evidence = said;
  } else if (word == "committed") {
    JudgeByJournal(branch, said + ", but the timeline has changed since the vote", to);
  } else if (word.empty()) {
    JudgeByJournal(branch, "not listed, and the server has no status for transaction " + xid, to);
  } else {
    to->evidence = said;
  }
}

std::string WithoutPublicSchema(std::string_view table) {
  constexpr std::string_view kUsual = "public.";
  if (table.starts_with(kUsual)) table.remove_prefix(kUsual.size());
  return std::string(table);
}

Status InspectionError(const std::string& what, const Failure& failure) {
  constexpr char kNotAllowed[] = "42501";
  return failure.code == kNotAllowed ? PermissionDenied(what + failure.Text())
                                     : Unavailable(what + failure.Text());
}

// Reads the results of one request's queries into the inspections.
class Reader {
 public:
  Reader(const InspectRequest& request, const ConnectOptions& options)
      : options_(options), inspections_(request.branches.size()) {
    for (size_t i = 0; i < request.branches.size(); ++i) {
      inspections_[i].gid = request.branches[i].gid;
      index_.emplace(ToString(request.branches[i].gid), i);
    }
  }

  void Branches(const PgResult& rows) {
    for (int row = 0; row < rows.rows(); ++row) {
      Inspection& one = inspections_[IndexOf(rows, row)];
      one.found = Found::kPrepared;
      one.evidence = "listed as prepared";
      one.uncleaned = rows.Number(row, 1);
      one.prepared_for = std::chrono::milliseconds(rows.Number(row, 2));
    }
  }
  void Locks(const PgResult& rows) {
    std::map<size_t, std::vector<HeldLock>> held;
    for (int row = 0; row < rows.rows(); ++row) {
      const size_t i = IndexOf(rows, row);
      const std::string mode(rows.Text(row, 2));
      locks_.push_back({.branch = i, .object = std::string(rows.Text(row, 1)), .mode = mode});
      if (rows.IsNull(row, 3)) continue;
      held[i].push_back({.table = WithoutPublicSchema(rows.Text(row, 3)), .mode = mode});
    }
    for (auto& [i, locks] : held) SetLocks(std::move(locks), &inspections_[i]);
  }
  void Waiters(const PgResult& rows) {
    constexpr std::string_view kHidden = "<insufficient privilege>";
    std::vector<Waiter> waiters;
    std::vector<WaitingSession> sessions;
    std::string hidden;
    for (int row = 0; row < rows.rows(); ++row) {
      waiters.push_back({.pid = static_cast<int>(rows.Number(row, 0)),
                         .object = std::string(rows.Text(row, 1)),
                         .mode = std::string(rows.Text(row, 2)),
                         .blockers = ReadPids(rows.Text(row, 3))});
      sessions.push_back({.session = std::string(rows.Text(row, 0)),
                          .user = std::string(rows.Text(row, 4)),
                          .statement = std::string(rows.Text(row, 5)),
                          .waiting = std::chrono::milliseconds(rows.Number(row, 6))});
      if (sessions.back().statement != kHidden) continue;
      sessions.back().statement.clear();
      if (hidden.empty()) hidden = "statements";
      if (sessions.back().waiting.count() == 0) hidden = "waiting times and statements";
    }
    const auto of_each = WaitersOf(inspections_.size(), locks_, waiters);
    for (size_t i = 0; i < inspections_.size(); ++i) {
      std::vector<WaitingSession> waiting;
      for (size_t waiter : of_each[i]) waiting.push_back(sessions[waiter]);
      if (!hidden.empty() && !waiting.empty()) {
        inspections_[i].untold = hidden + " of other users: GRANT pg_read_all_stats TO \"" +
                                 options_.user + "\" shows them";
      }
      SetWaiting(std::move(waiting), &inspections_[i]);
    }
  }
  void Ended(const InspectRequest& request, const ServerFacts& server,
             const VotePositions& positions, const PgResult& rows) {
    std::map<std::string, std::string> ended;
    for (int row = 0; row < rows.rows(); ++row) {
      ended.emplace(rows.Text(row, 0), rows.Text(row, 1));
    }
    for (size_t i = 0; i < inspections_.size(); ++i) {
      if (inspections_[i].found == Found::kPrepared) continue;
      JudgeAbsence(request.branches[i], server, positions, ended, &inspections_[i]);
    }
  }
  void All(const PgResult& rows) {
    for (int row = 0; row < rows.rows(); ++row) {
      auto gid = ParseGid(rows.Text(row, 0));
      if (!gid.ok() || gid->gtrid.cluster != options_.cluster) continue;
      inspections_.push_back({.gid = *std::move(gid),
                              .found = Found::kPrepared,
                              .evidence = "listed as prepared",
                              .prepared_for = std::chrono::milliseconds(rows.Number(row, 1))});
    }
  }

  std::vector<Inspection> Take() { return std::move(inspections_); }

 private:
  size_t IndexOf(const PgResult& rows, int row) const {
    return index_.at(std::string(rows.Text(row, 0)));
  }

  const ConnectOptions& options_;
  std::vector<Inspection> inspections_;
  std::unordered_map<std::string, size_t> index_;
  std::vector<BranchLock> locks_;
};

}  // namespace

std::vector<std::vector<size_t>> WaitersOf(size_t branches, const std::vector<BranchLock>& locks,
                                           const std::vector<Waiter>& waiters) {
  std::unordered_map<std::string_view, std::vector<const BranchLock*>> by_object;
  for (const BranchLock& lock : locks) by_object[lock.object].push_back(&lock);
  std::vector<std::set<size_t>> found(branches);
  std::unordered_map<int, std::vector<size_t>> behind;  // The waiters for each session.
  for (size_t i = 0; i < waiters.size(); ++i) {
    bool by_branch = false;
    for (int blocker : waiters[i].blockers) {
      by_branch = by_branch || blocker == 0;
      behind[blocker].push_back(i);
    }
    const auto held = by_object.find(waiters[i].object);
    if (!by_branch || held == by_object.end()) continue;
    for (const BranchLock* lock : held->second) {
      if (Conflict(lock->mode, waiters[i].mode)) found[lock->branch].insert(i);
    }
  }
  std::vector<std::vector<size_t>> all(branches);
  for (size_t branch = 0; branch < branches; ++branch) {
    std::vector<size_t> queue(found[branch].begin(), found[branch].end());
    for (size_t next = 0; next < queue.size(); ++next) {
      const auto followers = behind.find(waiters[queue[next]].pid);
      if (followers == behind.end()) continue;
      for (size_t follower : followers->second) {
        if (found[branch].insert(follower).second) queue.push_back(follower);
      }
    }
    all[branch].assign(found[branch].begin(), found[branch].end());
  }
  return all;
}

Result<std::vector<Inspection>> Inspect(Connection& connection, const ConnectOptions& options,
                                        VotePositions& positions, const InspectRequest& request) {
  const std::string what = "prepared branches of " + options.resource + ": ";
  auto facts = connection.Facts();
  if (auto* failure = std::get_if<Failure>(&facts)) return InspectionError(what, *failure);
  const ServerFacts& server = std::get<ServerFacts>(facts);
  positions.NotePromotion(server);
  if (server.in_recovery) {
    return Unavailable(what + "the server is a standby and may lack prepared branches");
  }
  const std::string gids =
      ArrayOf(request.branches, [](const InspectedBranch& one) { return ToString(one.gid); });
  std::string sql = request.list_all ? AllSql(options.cluster) : "SELECT";
  if (!request.branches.empty()) {
    sql += std::string("; ") + kPlanForMany + "; " + BranchesSql(gids);
    if (!request.endings_only) sql += "; " + LocksSql(gids) + "; " + BlockedSessionsSql();
    sql += "; " + StatusSql(request.branches);
  }
  const Answers answers = connection.RunAll(sql);
  if (answers.failure) return InspectionError(what, *answers.failure);
  Reader reader(request, options);
  if (!request.branches.empty()) {
    reader.Branches(answers.results.at(2));
    if (!request.endings_only) {
      reader.Locks(answers.results.at(3));
      reader.Waiters(answers.results.at(4));
    }
    reader.Ended(request, server, positions, answers.results.back());
  }
  if (request.list_all) reader.All(answers.results.at(0));
  return reader.Take();
}

}  // namespace assent::adapters::postgres
