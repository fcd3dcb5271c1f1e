#include "adapters/mysql/replication/history.h"

#include <algorithm>
#include <set>

#include "adapters/common/current_server.h"
#include "adapters/common/history.h"
#include "adapters/common/remedy.h"
#include "adapters/common/tables.h"
#include "adapters/common/text.h"
#include "adapters/mysql/doctor/setup.h"
#include "adapters/mysql/finish/listing.h"
#include "adapters/mysql/finish/local_names.h"
#include "adapters/mysql/replication/primary.h"

namespace assent::adapters::mysql {
namespace {

using history::Presence;

std::string MarkTable(const ConnectOptions& options) {
  return Quoted(options.database) + ".assent_history";
}

std::string MarkTableSql(const ConnectOptions& options) {
  return InnodbMarkTableSql(MarkTable(options));
}

history::Mark MarkOf(const Row& row) {
  const auto number = [&row](size_t column) { return ToUnsigned(row[column].value_or("0")); };
  return {number(0), number(1), number(2), number(3)};
}

// A server's own GTID proves nothing, because a restored server assigns it again.
Presence PresenceInLog(Flavour flavour, const ServerLog& log, const history::Probe& probe) {
  if (probe.position.empty()) return Presence::kUnknown;
  if (HasReceived(flavour, log, probe.position) == Received::kYes) return Presence::kReceived;
  const Received known = flavour == Flavour::kMariadb ? InStates(probe.position, log.known)
                                                      : InExecuted(probe.position, log.known);
  // The GTID of an app-held branch may be that of a later transaction, which a lossless successor
  // may lack. A restart loses no GTID.
  const bool exact = ParseEvidence(probe.evidence).holder == Holder::kAgent ||
                     HasReceived(flavour, log, probe.position) != Received::kNo;
  return known == Received::kNo && exact ? Presence::kMissing : Presence::kUnknown;
}

// For the rows of SHOW VARIABLES or SHOW STATUS.
bool IsAnyOn(const std::vector<Row>& rows) {
  return std::ranges::any_of(rows, [](const Row& row) { return !IsOff(row[1].value_or("OFF")); });
}

}  // namespace

history::Stamp StampAt(const ServerFacts& facts, const ConnectOptions& options, std::string gtid) {
  return {RunOf(facts.server_uuid + facts.instance + " " + options.database), std::move(gtid)};
}

std::optional<MarkRows> ReadAllMarks(Connection& connection) {
  const auto read = connection.Query(std::string("SELECT ") + kMarkColumns + ", name FROM " +
                                     MarkTable(connection.options()) + " LIMIT " + kNoSelectLimit);
  MarkRows marks;
  if (const auto* error = std::get_if<SqlError>(&read)) {
    const bool unusable = error->number == kErNoSuchTable || error->number == kErTableAccessDenied;
    return unusable ? std::optional(marks) : std::nullopt;
  }
  for (const Row& row : std::get<std::vector<Row>>(read)) marks[row[4].value_or("")] = MarkOf(row);
  return marks;
}

Result<history::Report> HistoryCheck::Run(const history::Query& query) {
  history::Report report;
  if (Status described = Describe(&report); !described.ok()) return described;
  if (Status read = ReadRow(query, &report); !read.ok()) return read;
  const auto read = ReadLog(connection_);
  if (const auto* error = std::get_if<SqlError>(&read)) return Unavailable(TextOf(*error));
  const auto& log = std::get<ServerLog>(read);
  const bool descends = InExecuted(query.identity + ":1", log.known) != Received::kUnknown ||
                        (report.row && report.row->number != 0);
  report.same_database = report.identity == query.identity ||
                         (connection_.facts().flavour == Flavour::kMysql && descends);
  if (Status probed = ProbeAll(query, log, &report); !probed.ok()) return probed;
  if (query.explain || MayWriteMark(query, report)) {
    if (Status written = WriteRow(query, &report); !written.ok()) return written;
  }
  ChooseProof(&report);
  if (query.explain && !report.table_problem.empty()) {
    report.table_remedy = JoinRemedy(
        {std::string("create it and grant access; ") + kMarkTableRemedy,
         {MarkTableSql(options_), GrantSql(connection_, options_.user,
                                           "SELECT, INSERT, UPDATE ON " + MarkTable(options_))}});
  }
  return report;
}

Status HistoryCheck::Describe(history::Report* report) {
  const ServerFacts& facts = connection_.facts();
  if (Status primary = RequirePrimary(WhyNotPrimary(connection_)); !primary.ok()) return primary;
  auto identity = identity_.Read(connection_);
  if (!identity.ok()) return identity.status();
  const auto answers = connection_.QueryEach(
      {ExecutedGtidsQuery(facts.flavour),
       "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('rpl_semi_sync_master_enabled', "
       "'rpl_semi_sync_source_enabled')"});
  if (const auto* error = std::get_if<SqlError>(&answers.back()))
    return Unavailable(TextOf(*error));
  const std::string executed = std::get<std::vector<Row>>(answers[0]).at(0)[0].value_or("");
  const auto& semi_sync = std::get<std::vector<Row>>(answers[1]);
  report->identity = *std::move(identity);
  report->server = facts.server_uuid.empty() ? facts.instance.substr(0, facts.instance.rfind('@'))
                                             : facts.server_uuid;
  report->now = StampAt(facts, options_, LastOf(facts.server_uuid, executed));
  report->synchronous = IsAnyOn(semi_sync);
  report->session_positions = report->synchronous || facts.flavour == Flavour::kMysql;
  return Ok();
}

Status HistoryCheck::ReadRow(const history::Query& query, history::Report* report) {
  const auto read =
      connection_.Query(std::string("SELECT ") + kMarkColumns + " FROM " + MarkTable(options_) +
                        " WHERE name = " + MarkKey(options_.resource, query) + " LIMIT 1");
  const auto* error = std::get_if<SqlError>(&read);
  missing_ = error != nullptr && error->number == kErNoSuchTable;
  report->row.reset();
  report->table_problem = error == nullptr ? "" : TextOf(*error);
  if (error != nullptr && !missing_) {
    return MeansConnectionLost(*error) ? Unavailable(TextOf(*error)) : Ok();
  }
  report->row.emplace();
  if (missing_) return Ok();
  for (const Row& row : std::get<std::vector<Row>>(read)) report->row = MarkOf(row);
  return Ok();
}

// MySQL can't skip a row that it may not insert. It keeps its name under another host name, so its
// GTIDs are sufficient.
void HistoryCheck::ChooseProof(history::Report* report) {
  const bool rows = connection_.facts().flavour == Flavour::kMariadb &&
                    report->table_problem.empty() && CanDeleteNames(connection_);
  if (rows) report->proof = history::Proof::kRow;
  if (options_.current_server != nullptr) options_.current_server->set_takes_rows(rows);
}

Status HistoryCheck::WriteRow(const history::Query& query, history::Report* report) {
  if (!report->row || (missing_ && (may_not_create_ || !query.write))) return Ok();
  const std::string table = MarkTable(options_);
  const std::string key = MarkKey(options_.resource, query);
  std::optional<SqlError> error;
  if (missing_) {
    error = RunWhileWritable(connection_, {MarkTableSql(options_)});
    may_not_create_ = error && error->number == kErTableAccessDenied;
  }
  if (!error && query.write) {
    error = RunWhileWritable(connection_, {WriteMarkSql(table, key, *report->row, *query.write)});
  } else if (!error) {
    error =
        connection_.Check(WriteMarkSql(table, key, {}, {}) + " ON DUPLICATE KEY UPDATE mark = 0");
  }
  if (Status read = ReadRow(query, report); !read.ok()) return read;
  if (error) report->table_problem = TextOf(*error);
  return Ok();
}

Status HistoryCheck::ProbeAll(const history::Query& query, const ServerLog& log,
                              history::Report* report) {
  if (query.probes.empty()) return Ok();
  const auto answer = ListAndCheckPrimary(connection_);
  if (const auto* error = std::get_if<SqlError>(&answer))
    return WhyNotListed(*error, options_.user);
  std::set<std::string> prepared;
  for (const Gid& gid : std::get<Listing>(answer).gids) prepared.insert(ToString(gid));
  // After the listing, which a branch leaves only when its row is committed.
  std::vector<std::string> unlisted;
  for (const history::Probe& probe : query.probes) {
    if (!prepared.contains(probe.gid) && ParseGid(probe.gid).ok()) unlisted.push_back(probe.gid);
  }
  const auto rows = ReadCommittedGids(connection_, unlisted);
  if (const auto* error = std::get_if<SqlError>(&rows); error && connection_.lost()) {
    return Unavailable(TextOf(*error));
  }
  // DDL on the table waits for prepared branches, which wait for this check.
  const auto* committed = std::get_if<std::set<std::string>>(&rows);
  for (const history::Probe& probe : query.probes) {
    Presence& presence = report->presence.emplace_back(Presence::kUnknown);
    if (prepared.contains(probe.gid)) {
      presence = Presence::kPrepared;
    } else if (committed != nullptr && committed->contains(probe.gid)) {
      presence = Presence::kCommitted;
    } else if (report->same_database) {
      presence = PresenceInLog(connection_.facts().flavour, log, probe);
    }
    if (presence == Presence::kUnknown && !probe.gid.empty()) presence = Presence::kNoRow;
  }
  return Ok();
}

}  // namespace assent::adapters::mysql
