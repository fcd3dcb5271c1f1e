#include "adapters/postgres/replication/history.h"

#include <set>

#include "adapters/common/history.h"
#include "adapters/common/own_vote_evidence.h"
#include "adapters/common/remedy.h"
#include "adapters/common/tables.h"
#include "adapters/common/text.h"
#include "adapters/postgres/replication/commit_rows.h"

namespace assent::adapters::postgres {
namespace {

using history::Presence;

// Whether the server's timeline forked at or after `position`. Only the next timeline is known to
// have forked from that of the position.
bool ForkedAfter(const ServerFacts& server, std::string_view position, char separator) {
  const size_t at = position.find(separator);
  return at != std::string_view::npos && server.took_over_at &&
         ToUnsigned(position.substr(0, at)) + 1 == server.timeline &&
         ToUnsigned(position.substr(at + 1)) <= *server.took_over_at;
}

bool IsPositionPublic(Connection& connection) {
  const auto answer = connection.Run(
      "SELECT pg_catalog.has_function_privilege('public', "
      "'pg_catalog.pg_current_wal_insert_lsn()', 'EXECUTE')");
  const auto* result = std::get_if<PgResult>(&answer);
  return result != nullptr && result->IsTrue(0, 0);
}

Result<std::set<std::string>> ColumnAsSet(Connection& connection, const std::string& sql) {
  const auto answer = connection.Run(sql);
  if (const auto* failure = std::get_if<Failure>(&answer)) return Unavailable(failure->Text());
  const auto& result = std::get<PgResult>(answer);
  std::set<std::string> values;
  for (int row = 0; row < result.rows(); ++row) values.emplace(result.Text(row, 0));
  return values;
}

}  // namespace

history::Stamp StampAt(const Connection& connection, const ServerFacts& server, uint64_t lsn) {
  std::string run = RunOf(connection.server_start() + ToString(server.identity));
  if (lsn == 0 || IsSubstituteTimeline(server.timeline)) return {.run = std::move(run)};
  return {std::move(run), std::to_string(server.timeline) + ":" + std::to_string(lsn)};
}

Result<history::Report> HistoryCheck::Run(const history::Query& query, const ServerFacts& server) {
  history::Report report{.identity = ToString(server.identity),
                         .same_database = ToString(server.identity) == query.identity,
                         .server = "timeline " + std::to_string(server.timeline),
                         .now = StampAt(connection_, server, server.written_to),
                         .synchronous = server.synchronous};
  if (server.has_position() && IsPositionPublic(connection_)) {
    report.proof = history::Proof::kPosition;
    report.session_positions = server.synchronous;
  }
  if (!query.run.empty() && query.run != report.now.run) positions_.Distrust(server.timeline);
  if (Status probed = ProbeAll(query, server, &report); !probed.ok()) return probed;
  if (Status read = ReadRow(query, &report); !read.ok()) return read;
  if (creatable_ && MayWriteMark(query, report)) {
    const Status created = CreateTable();
    // Another agent may have created it meanwhile.
    if (Status read = ReadRow(query, &report); !read.ok()) return read;
    if (creatable_) report.table_problem += ": " + created.message();
  }
  if (!report.table_problem.empty()) return report;
  if (!server.has_position() && PrepareCommitRows(connection_, MayWriteMark(query, report))) {
    report.proof = history::Proof::kRow;
  }
  if (!MayWriteMark(query, report)) return report;
  connection_.ForgetReports();
  const auto written =
      connection_.Run(kHistorySettings + WriteMarkSql(kPostgresMarkTable, MarkKey(resource_, query),
                                                      *report.row, *query.write));
  // The coordinators must not log a mark that the synchronous standby may lack: after a lossless
  // failover, the new primary must have every logged mark.
  if (connection_.reports().unreplicated)
    return Unavailable("the wait for the synchronous standby was interrupted");
  if (Status read = ReadRow(query, &report); !read.ok()) return read;
  if (const auto* failure = std::get_if<Failure>(&written)) report.table_problem = failure->Text();
  if (report.proof == history::Proof::kRow && report.row == query.write) {
    DeleteOldCommitRows(connection_);
  }
  return report;
}

Status HistoryCheck::ReadRow(const history::Query& query, history::Report* report) {
  enum : uint8_t { kExists, kReadable, kWritable, kMayCreate, kPublished, kUser, kHasSchema };
  const auto looked = connection_.Run(
      "SELECT c.oid IS NOT NULL,"
      " has_schema_privilege(relnamespace, 'USAGE') AND has_table_privilege(c.oid, 'SELECT'),"
      " has_table_privilege(c.oid, 'INSERT') AND has_table_privilege(c.oid, 'UPDATE'),"
      " coalesce(has_schema_privilege(own, 'CREATE'),"
      " has_database_privilege(current_database(), 'CREATE')),"
      " EXISTS (SELECT FROM pg_publication WHERE puballtables), quote_ident(current_user),"
      " own IS NOT NULL FROM CAST(to_regnamespace('assent_history') AS oid) own LEFT JOIN pg_class "
      "c"
      " ON relname = 'marks' AND relnamespace = own");
  report->row.reset();
  report->table_problem.clear();
  creatable_ = false;
  if (const auto* failure = std::get_if<Failure>(&looked)) {
    if (failure->code != "42501") return Unavailable(failure->Text());
    report->table_problem = failure->Text();
    report->table_remedy = std::string("let the agent read that catalog; ") + kMarkTableRemedy;
    return Ok();
  }
  const auto& table = std::get<PgResult>(looked);
  const bool exists = table.IsTrue(0, kExists);
  if (!table.IsTrue(0, kReadable) || !table.IsTrue(0, kWritable)) {
    report->table_problem =
        std::string(kPostgresMarkTable) + (exists ? " is not writable" : " is missing");
    std::vector<std::string> sql = PostgresMarkTableSql();
    sql.push_back(std::string("GRANT INSERT, UPDATE ON ") + kPostgresMarkTable + " TO " +
                  std::string(table.Text(0, kUser)));
    // A subscriber stops at a change to a table that it lacks.
    const bool published = table.IsTrue(0, kPublished);
    const std::string action = published ? "create it on each logical subscriber first, then here; "
                                         : "create it and grant access; ";
    report->table_remedy = JoinRemedy({action + kMarkTableRemedy, sql});
    has_schema_ = table.IsTrue(0, kHasSchema);
    creatable_ = !exists && !published && table.IsTrue(0, kMayCreate);
  }
  if (!exists) report->row.emplace();
  if (!table.IsTrue(0, kReadable)) return Ok();
  const auto read =
      connection_.Run(std::string("SELECT ") + kMarkColumns + " FROM " + kPostgresMarkTable +
                      " WHERE name = " + MarkKey(resource_, query));
  if (const auto* failure = std::get_if<Failure>(&read)) return Unavailable(failure->Text());
  const auto& row = std::get<PgResult>(read);
  report->row = row.rows() == 0 ? history::Mark{}
                                : history::Mark{row.Number(0, 0), row.Number(0, 1),
                                                row.Number(0, 2), row.Number(0, 3)};
  return Ok();
}

Status HistoryCheck::CreateTable() {
  std::string sql = kHistorySettings;
  // CREATE SCHEMA IF NOT EXISTS needs its privilege even if the schema exists.
  const std::vector<std::string> statements = PostgresMarkTableSql();
  for (size_t i = has_schema_ ? 1 : 0; i < statements.size(); ++i) sql += statements[i] + "; ";
  const auto created = connection_.Run(sql);
  const auto* failure = std::get_if<Failure>(&created);
  return failure == nullptr ? Ok() : Unavailable(failure->Text());
}

// The status "committed" alone proves nothing, because a server that lost an xid assigns it again.
Status HistoryCheck::ProbeAll(const history::Query& query, const ServerFacts& server,
                              history::Report* report) {
  if (query.probes.empty()) return Ok();
  std::string xids;
  for (const history::Probe& probe : query.probes) {
    const auto vote = ParseEvidence(probe.evidence);
    if (vote) xids += (xids.empty() ? "" : ",") + std::to_string(vote->xid);
  }
  // In this order, because a branch leaves the listing only after its status is recorded.
  const auto prepared = ColumnAsSet(
      connection_, "SELECT gid FROM pg_prepared_xacts WHERE database = current_database()");
  if (!prepared.ok()) return prepared.status();
  const auto statuses = ColumnAsSet(
      connection_,
      "SELECT concat(x, ' ', CASE WHEN x < (SELECT pg_snapshot_xmax(pg_current_snapshot()))"
      " THEN pg_xact_status(x) ELSE 'future' END) FROM unnest('{" +
          xids + "}'::xid8[]) x");
  if (!statuses.ok()) return statuses.status();
  const auto rows = server.has_position() ? CommitRows() : ReadCommitRows(connection_, xids);
  if (!rows.ok()) return rows.status();
  for (const history::Probe& probe : query.probes) {
    const auto vote = ParseEvidence(probe.evidence);
    const auto gid = ParseGid(probe.gid);
    const bool inherited = vote && gid.ok() && vote->timeline != server.timeline &&
                           positions_.WasListed(*gid, server.timeline);
    const auto has_status = [&](std::string_view status) {
      return vote && statuses->contains(Concat({std::to_string(vote->xid), " ", status}));
    };
    Presence& presence = report->presence.emplace_back(Presence::kUnknown);
    if (prepared->contains(probe.gid)) {
      presence = Presence::kPrepared;
    } else if (!report->same_database || (vote && vote->identity != server.identity)) {
      continue;
    } else if (has_status("aborted")) {
      presence = Presence::kRolledBack;
    } else if (vote && rows->contains({vote->timeline, vote->xid})) {
      presence = Presence::kCommitted;
    } else if (inherited || ForkedAfter(server, probe.position, ':') ||
               (has_status("committed") && ForkedAfter(server, probe.position, kBeforePrepare))) {
      presence = Presence::kReceived;
    } else if (vote && gid.ok() &&
               (has_status("future") || positions_.Has(server, *gid, *vote) == Reached::kNo)) {
      presence = Presence::kMissing;
    }
    // Its xid is then valid here, although another agent may have voted and committed.
    if (gid.ok() && (presence == Presence::kCommitted || presence == Presence::kReceived)) {
      positions_.Listed(*gid, server.timeline);
    }
  }
  return Ok();
}

}  // namespace assent::adapters::postgres
