#include "adapters/mysql/finish/inspect.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "adapters/common/inspect.h"
#include "adapters/common/promotion.h"
#include "adapters/common/text.h"
#include "adapters/mysql/finish/detached.h"
#include "adapters/mysql/finish/listing.h"
#include "adapters/mysql/finish/origin.h"
#include "adapters/mysql/finish/witness.h"
#include "adapters/mysql/replication/identity.h"
#include "base/concat.h"

namespace assent::adapters::mysql {
namespace {

using branch::Found;
using branch::HeldLock;
using branch::Inspection;
using branch::WaitingSession;

uint64_t NumberOf(const std::optional<std::string>& text) { return text ? ToUnsigned(*text) : 0; }

constexpr char kSessions[] =
    "SELECT id, user, state, LEFT(info, 500), time FROM information_schema.processlist";
constexpr char kHistory[] =
    "SELECT `count` FROM information_schema.innodb_metrics WHERE name = 'trx_rseg_history_len'";
// Includes prepared transactions without a session and, rarely, one that the server itself is
// rolling back.
constexpr char kTransactions[] =
    "SELECT trx_id, trx_mysql_thread_id, trx_rows_locked FROM information_schema.innodb_trx"
    " WHERE trx_state <> 'ROLLING BACK'";
// InnoDB gives times in the system's time zone.
constexpr char kWaitsOfMariadb[] =
    "SELECT w.blocking_trx_id, r.trx_mysql_thread_id,"
    " TIMESTAMPDIFF(SECOND, r.trx_wait_started, CONVERT_TZ(NOW(), @@time_zone, 'SYSTEM')),"
    " REPLACE(l.lock_table, '`', ''), l.lock_mode"
    " FROM information_schema.innodb_lock_waits w"
    " JOIN information_schema.innodb_trx r ON r.trx_id = w.requesting_trx_id"
    " LEFT JOIN information_schema.innodb_locks l ON l.lock_id = w.blocking_lock_id LIMIT 1000";

// `with_locks` adds the table and the mode, which need another privilege.
std::string WaitsOfMysql(bool with_locks) {
  return Concat(
      {"SELECT w.blocking_engine_transaction_id, r.trx_mysql_thread_id,"
       " TIMESTAMPDIFF(SECOND, r.trx_wait_started, CONVERT_TZ(NOW(), @@time_zone, 'SYSTEM')),",
       with_locks ? " CONCAT(l.object_schema, '.', l.object_name), l.lock_mode" : " NULL, NULL",
       " FROM performance_schema.data_lock_waits w"
       " JOIN information_schema.innodb_trx r ON r.trx_id = w.requesting_engine_transaction_id",
       with_locks ? " LEFT JOIN performance_schema.data_locks l"
                    " ON l.engine_lock_id = w.blocking_engine_lock_id"
                  : "",
       " LIMIT 1000"});
}

struct Session {
  std::string user;
  std::string state;
  std::string statement;
  std::chrono::seconds time{};
};
struct Transaction {
  std::string id;
  uint64_t session = 0;  // 0 if the transaction has no session.
  uint64_t rows_locked = 0;
};
struct Wait {
  std::string holder;  // The id of the blocking transaction.
  uint64_t session = 0;
  std::chrono::seconds waiting{};
  HeldLock lock;  // The lock that it waits for.
};

// One sample of the server's state.
struct Server {
  std::map<uint64_t, Session> sessions;
  uint64_t history = 0;
  std::vector<Transaction> transactions;
  std::vector<Wait> waits;
  std::string untold;
};

std::string Remedy(const SqlError& error, const ConnectOptions& options, Flavour flavour) {
  const std::string what = "locks and waiting sessions: ";
  const std::string to = " TO \"" + options.user + "\" shows them";
  if (error.number == kErSpecificAccessDenied) return what + "GRANT PROCESS ON *.*" + to;
  if (error.number == kErTableAccessDenied && flavour == Flavour::kMysql) {
    return what + "GRANT SELECT ON performance_schema.data_lock_waits" + to;
  }
  return what + TextOf(error);
}

Server LookAtServer(Connection& connection, const ConnectOptions& options) {
  const Flavour flavour = connection.facts().flavour;
  Server server;
  std::vector<std::string> questions = {kSessions, kHistory, kTransactions};
  if (flavour == Flavour::kMariadb) {
    questions.emplace_back(kWaitsOfMariadb);
  } else {
    const bool with_locks = !std::holds_alternative<SqlError>(
        connection.Query("SELECT 1 FROM performance_schema.data_locks LIMIT 0"));
    if (!with_locks) {
      server.untold = "locked tables: GRANT SELECT ON performance_schema.data_locks TO \"" +
                      options.user + "\" shows them";
    }
    questions.push_back(WaitsOfMysql(with_locks));
    questions.emplace_back("SELECT @@performance_schema");
  }
  const auto answers = connection.QueryEach(questions);
  for (size_t i = 0; i < answers.size(); ++i) {
    if (const auto* error = std::get_if<SqlError>(&answers[i])) {
      server.untold = Remedy(*error, options, flavour);
      break;
    }
    for (const Row& row : std::get<std::vector<Row>>(answers[i])) {
      switch (i) {
        case 0:
          server.sessions[NumberOf(row[0])] = {.user = row[1].value_or(""),
                                               .state = row[2].value_or(""),
                                               .statement = row[3].value_or(""),
                                               .time = std::chrono::seconds(NumberOf(row[4]))};
          break;
        case 1:
          server.history = NumberOf(row[0]);
          break;
        case 2:
          server.transactions.push_back({.id = row[0].value_or(""),
                                         .session = NumberOf(row[1]),
                                         .rows_locked = NumberOf(row[2])});
          break;
        case 3:
          server.waits.push_back(
              {.holder = row[0].value_or(""),
               .session = NumberOf(row[1]),
               .waiting = std::chrono::seconds(NumberOf(row[2])),
               .lock = {.table = row[3].value_or(""), .mode = row[4].value_or("")}});
          break;
        default:
          if (NumberOf(row[0]) != 0) break;
          server.untold = "waiting sessions: start the server with performance_schema=ON";
      }
    }
  }
  return server;
}

WaitingSession WaitingOf(const Server& server, uint64_t id, std::chrono::milliseconds waiting) {
  WaitingSession one{.session = std::to_string(id), .waiting = waiting};
  if (const auto it = server.sessions.find(id); it != server.sessions.end()) {
    one.user = it->second.user;
    one.statement = it->second.statement;
  }
  return one;
}

// Reports the transactions' locks and the sessions that wait for them. ALTER TABLE waits for a
// metadata lock, whose holder neither server shows without further settings, and blocks other
// sessions behind it.
void AddLockImpact(const Server& server, const std::vector<const Transaction*>& transactions,
                   Inspection* to) {
  std::unordered_set<std::string> ids;
  for (const Transaction* one : transactions) {
    ids.insert(one->id);
    to->rows_locked += one->rows_locked;
  }
  std::map<uint64_t, WaitingSession> waiting;
  std::map<std::pair<std::string, std::string>, uint64_t> contended;
  for (const Wait& wait : server.waits) {
    if (!ids.contains(wait.holder)) continue;
    waiting.emplace(wait.session, WaitingOf(server, wait.session, wait.waiting));
    if (!wait.lock.table.empty()) ++contended[{wait.lock.table, wait.lock.mode}];
  }
  for (const auto& [id, session] : server.sessions) {
    if (!session.state.starts_with("Waiting for table")) continue;
    WaitingSession one = WaitingOf(server, id, session.time);
    one.perhaps = true;
    waiting.emplace(id, std::move(one));
  }
  std::vector<WaitingSession> all;
  for (auto& [id, session] : waiting) all.push_back(std::move(session));
  SetWaiting(std::move(all), to);
  std::vector<HeldLock> locks;
  for (const auto& [lock, count] : contended) {
    locks.push_back({.table = lock.first, .mode = lock.second});
  }
  SetLocks(std::move(locks), to);
  to->uncleaned = server.history;
}

// Returns true if the witness row determines the branch's state.
bool InspectByWitness(const std::variant<Ending, SqlError>& asked, Inspection* to) {
  const auto* ending = std::get_if<Ending>(&asked);
  if (ending == nullptr || *ending == Ending::kUnknown) return false;
  const std::string row = "not listed; its row in " + std::string(kWitnessTable);
  if (*ending == Ending::kNotYet) {
    to->evidence = row + " is locked, so the branch exists and may be listed after a restart";
    return true;
  }
  const bool committed = *ending == Ending::kCommitted;
  to->found = committed ? Found::kCommitted : Found::kRolledBack;
  to->evidence =
      row + (committed ? " shows that it was committed" : " is gone: it was rolled back");
  return true;
}

void JudgeAbsence(Connection& connection, const ConnectOptions& options,
                  const InspectedBranch& branch, bool ask_witness, const FinishMemory& memory,
                  IdentityReader& identity, std::optional<ServerLog>& log, Inspection* to) {
  const VoteEvidence evidence = ParseEvidence(branch.evidence);
  std::variant<Ending, SqlError> asked = Ending::kUnknown;
  if (ask_witness) asked = AskWitness(connection, options, branch.gid, evidence.witness);
  Origin origin;
  if (!ShowsCommit(asked) && !evidence.server.empty()) {
    auto found = FindOrigin(connection, identity, branch.gid, evidence, log);
    if (const auto* error = std::get_if<SqlError>(&found)) {
      to->evidence = "not listed, and identifying the server failed: " + TextOf(*error);
      return;
    }
    origin = std::get<Origin>(std::move(found));
  }
  if (origin.kind == Origin::Kind::kElsewhere) {
    to->evidence = "not listed, but " + origin.detail;
  } else if (origin.kind == Origin::Kind::kLost) {
    to->found = Found::kRolledBack;
    to->evidence = "not listed, and lost: " + origin.detail;
  } else if (origin.kind == Origin::Kind::kCommitted) {
    to->found = Found::kCommitted;
    to->evidence = "not listed; " + origin.detail;
  } else if (origin.kind == Origin::Kind::kUnsure) {
    to->evidence = "not listed: " + origin.detail;
  } else if (InspectByWitness(asked, to)) {
    return;
  } else if (memory.Of(branch.gid).rollback_sent) {
    to->found = Found::kRolledBack;
    to->evidence = "not listed; the agent rolled it back";
  } else {
    JudgeByJournal(branch, "not listed, and this server keeps no record of ended branches", to);
  }
}

// XA statements with the gid do not find a promoted branch.
std::string LocalNameNote(const Listing& listing, const Gid& gid) {
  const auto name = listing.local_names.find(gid);
  if (name == listing.local_names.end()) return "";
  return "; in XA statements its name is " + LocalXaLiteral(name->second, gid.bqual.resource);
}

}  // namespace

Result<std::vector<Inspection>> Inspect(Connection& connection, const ConnectOptions& options,
                                        const FinishMemory& memory, const InspectRequest& request) {
  auto answer = ListAndCheckPrimary(connection);
  if (const auto* error = std::get_if<SqlError>(&answer)) return WhyNotListed(*error, options.user);
  auto& listing = std::get<Listing>(answer);
  DropShortLived(connection, &listing.unidentified);
  if (Status primary = RequirePrimary(listing.why_not_primary); !primary.ok()) return primary;
  const std::unordered_set<Gid> listed(listing.gids.begin(), listing.gids.end());
  std::vector<Inspection> inspections;
  if (!request.branches.empty()) {
    IdentityReader identity(options);
    if (auto name = identity.ReadEvidence(connection); !name.ok()) return name.status();
    std::optional<ServerLog> log;
    if (request.endings_only) {
      auto read = ReadLog(connection);
      if (const auto* error = std::get_if<SqlError>(&read)) {
        return Unavailable("reading what the server has received: " + TextOf(*error));
      }
      log = std::get<ServerLog>(std::move(read));
    }
    const Server server = request.endings_only ? Server() : LookAtServer(connection, options);
    std::vector<const Transaction*> detached;
    for (const Transaction& one : server.transactions) {
      if (one.session == 0) detached.push_back(&one);
    }
    // Computed once: there may be thousands, and the same locks are reported for each.
    Inspection of_detached{.found = Found::kPrepared, .evidence = "listed as prepared"};
    of_detached.untold = server.untold;
    of_detached.among = static_cast<uint32_t>(std::max<size_t>(1, detached.size()));
    AddLockImpact(server, detached, &of_detached);
    for (const InspectedBranch& branch : request.branches) {
      Inspection& one = inspections.emplace_back();
      one.gid = branch.gid;
      if (!listed.contains(branch.gid) && !listing.unidentified.empty()) {
        one.evidence = "not listed, but " + listing.unidentified.Text(options.resource);
        continue;
      }
      if (!listed.contains(branch.gid)) {
        JudgeAbsence(connection, options, branch, !request.endings_only, memory, identity, log,
                     &one);
        continue;
      }
      one.untold = server.untold;
      const VoteEvidence evidence = ParseEvidence(branch.evidence);
      const uint64_t session = evidence.preparer ? evidence.preparer->connection_id : 0;
      if (session != 0 && !IsOfEarlierStart(connection.facts(), *evidence.preparer) &&
          server.sessions.contains(session)) {
        one.found = Found::kAttached;
        one.session = std::to_string(session);
        one.evidence = "listed as prepared; session " + one.session + " still holds it";
        std::vector<const Transaction*> own;
        for (const Transaction& trx : server.transactions) {
          if (trx.session == session) own.push_back(&trx);
        }
        AddLockImpact(server, own, &one);
      } else {
        one = of_detached;
        one.gid = branch.gid;
      }
      one.evidence += LocalNameNote(listing, branch.gid);
    }
  }
  if (request.list_all) {
    if (!listing.unidentified.empty())
      return Unavailable(listing.unidentified.Text(options.resource));
    for (const Gid& gid : listing.gids) {
      if (gid.gtrid.cluster != options.cluster) continue;
      inspections.push_back({.gid = gid,
                             .found = Found::kPrepared,
                             .evidence = "listed as prepared" + LocalNameNote(listing, gid)});
    }
  }
  return inspections;
}

}  // namespace assent::adapters::mysql
