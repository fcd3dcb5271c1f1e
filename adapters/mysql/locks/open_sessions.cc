#include "adapters/mysql/locks/open_sessions.h"

#include <algorithm>
#include <utility>

#include "adapters/common/promotion.h"
#include "adapters/common/text.h"
#include "adapters/common/xid.h"
#include "adapters/mysql/connection/kill.h"
#include "adapters/mysql/connection/session_timeouts.h"
#include "adapters/mysql/finish/detached.h"
#include "adapters/mysql/finish/listing.h"
#include "adapters/mysql/finish/local_names.h"

namespace assent::adapters::mysql {
namespace {

constexpr int kErXaDupid = 1440;
// The maximum number of suspects checked per sample whose sessions show no old transaction.
constexpr size_t kUnlikelyMax = 200;
// A suspect is some seconds old, so it can't be a younger transaction.
constexpr std::chrono::seconds kSuspectAge{3};
constexpr char kUnknownSession[] = "unknown";

branch::OpenSession SessionWithId(const std::string& id) {
  return {.id = id, .command = "KILL CONNECTION " + id};
}

// A client that repeats Begin after a lost reply registers one local name under several gids. The
// name of a suspect is therefore used only to find its session.
bool IsPreparedIn(const Listing& listing, const Gid& gid, const std::string& local_name) {
  return std::ranges::binary_search(listing.gids, gid) || listing.names.contains(local_name);
}

}  // namespace

// Only on a primary: on a replica, Exists could take an XID that the applier needs.
Result<Listing> SessionFinder::Prepared() {
  auto answer = ListAndCheckPrimary(connection_);
  if (auto* error = std::get_if<SqlError>(&answer)) return WhyNotListed(*error, options_.user);
  auto& listing = std::get<Listing>(answer);
  if (Status primary = RequirePrimary(listing.why_not_primary); !primary.ok()) return primary;
  std::ranges::sort(listing.gids);
  return std::move(listing);
}

Result<std::vector<Row>> SessionFinder::QueryIfPermitted(const std::string& sql) {
  auto answer = connection_.Query(sql);
  const auto* error = std::get_if<SqlError>(&answer);
  if (error == nullptr) return std::get<std::vector<Row>>(std::move(answer));
  if (error->state.starts_with("42")) return std::vector<Row>();
  return Unavailable(TextOf(*error));
}

// trx_started is in the system's time zone.
Result<SessionFinder::Sessions> SessionFinder::Transactions() {
  const auto rows = QueryIfPermitted(
      "SELECT p.id, t.trx_started, t.trx_rows_locked + t.trx_rows_modified > 0"
      " AND IFNULL(p.db = DATABASE(), TRUE),"
      " TIMESTAMPDIFF(SECOND, t.trx_started, CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', 'SYSTEM')),"
      " IF(p.command = 'Sleep', p.time, 0) FROM information_schema.innodb_trx t"
      " JOIN information_schema.processlist p ON p.id = t.trx_mysql_thread_id");
  if (!rows.ok()) return rows.status();
  Sessions sessions;
  for (const Row& row : *rows) {
    branch::OpenSession one = SessionWithId(row[0].value_or(""));
    one.transaction = row[1].value_or("");
    one.locks_rows = row[2] == "1";
    one.age = std::chrono::seconds(ToUnsigned(row[3].value_or("")));
    one.idle = std::chrono::seconds(ToUnsigned(row[4].value_or("")));
    sessions.emplace(one.id, one);
  }
  return sessions;
}

// The performance schema shows the XIDs of open branches by default on MySQL, but not on MariaDB.
Result<std::map<Gid, std::string>> SessionFinder::ShownBranches(
    const std::map<Gid, std::string>& local_names) {
  const auto rows = QueryIfPermitted(
      "SELECT t.processlist_id, e.xid_gtrid, e.xid_bqual, e.xid_format_id"
      " FROM performance_schema.events_transactions_current e"
      " JOIN performance_schema.threads t USING (thread_id) WHERE e.state = 'ACTIVE'"
      " AND e.xa_state IN ('ACTIVE', 'IDLE') AND t.name NOT LIKE '%replica%'"
      " AND t.name NOT LIKE '%slave%' AND e.xid_format_id IN (" +
      std::to_string(kXidFormatId) + ", " + std::to_string(kLocalXidFormatId) + ")");
  if (!rows.ok()) return rows.status();
  std::map<Gid, std::string> shown;
  std::map<std::string, std::string> sessions_by_name;
  for (const Row& row : *rows) {
    if (!row[0]) continue;
    const std::string gtrid = row[1].value_or("");
    const std::string bqual = row[2].value_or("");
    const auto gid = GidFromXaRecover(kXidFormatId, gtrid.size(), bqual.size(), gtrid + bqual);
    if (row[3] == std::to_string(kLocalXidFormatId)) {
      sessions_by_name[gtrid] = *row[0];
    } else if (gid && IsOurs(*gid, options_.cluster, options_.resource)) {
      shown[*gid] = *row[0];
    }
  }
  for (const auto& [gid, name] : local_names) {
    if (sessions_by_name.contains(name)) shown[gid] = sessions_by_name.at(name);
  }
  return shown;
}

// Only sessions with an old transaction can be abandoned. A table that DDL has locked shows none.
Result<std::vector<SessionAnchor>> SessionFinder::Anchors(const Sessions& sessions) {
  std::vector<std::string> ids;
  for (const auto& [id, session] : sessions) {
    if (session.age >= kSuspectAge) ids.push_back(id);
  }
  auto read = ReadUncommittedAnchors(connection_, AnchorField::kSession, ids);
  if (const auto* error = std::get_if<SqlError>(&read)) {
    if (connection_.lost()) return Unavailable(TextOf(*error));
    return std::vector<SessionAnchor>();
  }
  auto& anchors = std::get<std::vector<SessionAnchor>>(read);
  std::erase_if(anchors, [this](const SessionAnchor& one) {
    return !IsOurs(one.gid, options_.cluster, options_.resource);
  });
  return std::move(anchors);
}

// XA START fails while any session has the XID. The lock keeps two agents from finding each other's
// attempts.
Result<bool> SessionFinder::Exists(const Gid& gid, const std::string& name) {
  const std::string lock = "'assent.find." + options_.resource + "'";
  const auto taken = connection_
                         .QueryEach({"SET SESSION " + IdleTimeoutAssignments(connection_.facts()),
                                     "SELECT GET_LOCK(" + lock + ", 2)"})
                         .back();
  if (const auto* error = std::get_if<SqlError>(&taken)) return Unavailable(TextOf(*error));
  if (std::get<std::vector<Row>>(taken).at(0)[0] != "1") {
    return Unavailable("another agent holds the lock " + lock);
  }
  const std::string xid = name.empty() ? XaLiteral(gid) : LocalXaLiteral(name, gid.bqual.resource);
  const std::string release = "DO RELEASE_LOCK(" + lock + ")";
  const auto answers =
      connection_.QueryEach({"XA START " + xid, "XA END " + xid, "XA ROLLBACK " + xid, release});
  const auto* error = std::get_if<SqlError>(&answers.back());
  if (error == nullptr) return false;
  if (error->number == kErXaDupid && !connection_.Run(release)) return true;
  connection_.MarkLost();
  return Unavailable(TextOf(*error));
}

Result<std::vector<branch::OpenSession>> SessionFinder::Read(
    const std::vector<AppHeldBranch>& suspects) {
  std::map<Gid, std::string> local_names;
  for (const AppHeldBranch& one : suspects) {
    if (IsLocalName(one.local_name) && IsOurs(one.gid, options_.cluster, options_.resource))
      local_names[one.gid] = one.local_name;
  }
  const auto prepared = Prepared();
  if (!prepared.ok()) return prepared.status();
  auto sessions = Transactions();
  if (!sessions.ok()) return sessions.status();
  auto holders = ShownBranches(local_names);
  if (!holders.ok()) return holders.status();
  const auto anchors = Anchors(*sessions);
  if (!anchors.ok()) return anchors.status();
  for (const SessionAnchor& one : *anchors) {
    if (IsPreparedIn(*prepared, one.gid, one.local_name)) continue;
    (*holders)[one.gid] = std::to_string(one.session);
    local_names[one.gid] = one.local_name;
  }
  size_t unlikely = 0;
  for (const AppHeldBranch& one : suspects) {
    const auto there = sessions->find(one.connection_id);
    const bool moved_on = there != sessions->end() && there->second.age < kSuspectAge;
    if ((moved_on || there == sessions->end()) && ++unlikely > kUnlikelyMax) continue;
    if (!IsOurs(one.gid, options_.cluster, options_.resource) || holders->contains(one.gid))
      continue;
    const std::string& name = local_names[one.gid];
    const Result<bool> exists =
        IsPreparedIn(*prepared, one.gid, name) ? false : Exists(one.gid, name);
    if (!exists.ok()) return exists.status();
    if (!*exists) continue;
    const bool named =
        !moved_on && !one.connection_id.empty() && !StartedWithin(connection_.facts(), one.age);
    (*holders)[one.gid] = named ? one.connection_id : kUnknownSession;
  }
  // Any other transaction on a suspect's session is known not to be that branch.
  for (const AppHeldBranch& one : suspects) sessions->erase(one.connection_id);
  std::vector<branch::OpenSession> open;
  for (const auto& [gid, id] : *holders) {
    sessions->erase(id);
    open.push_back(SessionWithId(id));
    open.back().gid = gid;
    open.back().transaction = ToString(gid);
    open.back().local_name = local_names[gid];
  }
  for (auto& [id, session] : *sessions) open.push_back(std::move(session));
  return open;
}

Result<bool> SessionFinder::End(const branch::OpenSession& session) {
  const auto prepared = Prepared();
  if (!prepared.ok()) return prepared.status();
  if (!session.gid || IsPreparedIn(*prepared, *session.gid, session.local_name)) return false;
  Result<bool> exists = Exists(*session.gid, session.local_name);
  if (!exists.ok() || !*exists) return exists;
  const uint64_t id = ToUnsigned(session.id);
  const auto error = id == 0 ? SqlError{.number = kErNoSuchThread}
                             : Kill(connection_, KillTarget::kConnection, id);
  if (!error) return true;
  if (error->number == kErNoSuchThread) {
    return FailedPrecondition("branch " + ToString(*session.gid) +
                              " is open on a session that its application did not name; find it in "
                              "information_schema.innodb_trx, and end it with KILL CONNECTION");
  }
  return Status(error->number == kErKillDenied ? Code::kPermissionDenied : Code::kUnavailable,
                "the agent can't end session " + session.id + " (" + TextOf(*error) +
                    "); as an administrator, run: " + session.command);
}

}  // namespace assent::adapters::mysql
