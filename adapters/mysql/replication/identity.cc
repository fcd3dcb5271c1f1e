#include "adapters/mysql/replication/identity.h"

#include <charconv>
#include <string_view>
#include <utility>

#include "adapters/common/promotion.h"
#include "adapters/common/tables.h"
#include "adapters/common/witness.h"
#include "base/random.h"

namespace assent::adapters::mysql {
namespace {

constexpr char kPreparer[] = " conn=";
constexpr std::string_view kGtid = " gtid=";
constexpr std::string_view kUuid = "uuid=";

// Empty for a MariaDB server.
std::string UuidOf(std::string_view server) {
  if (!server.starts_with(kUuid)) return "";
  server.remove_prefix(kUuid.size());
  return std::string(server.substr(0, server.find(' ')));
}

// Truncates the evidence at the last occurrence of `word`, and returns the text after `word`.
std::string TakeEnd(std::string_view word, Evidence* evidence) {
  const size_t at = evidence->rfind(word);
  if (at == Evidence::npos) return "";
  std::string end = evidence->substr(at + word.size());
  evidence->resize(at);
  return end;
}

Status NoIdentity(const ConnectOptions& options, const SqlError& error) {
  if (MeansConnectionLost(error)) return Unavailable("reading the identity: " + TextOf(error));
  std::string message = "MariaDB has no identity of its own, none is configured, and the table " +
                        std::string(kIdentityTable) + " in database \"" + options.database +
                        "\" can't be read or created: " + TextOf(error) +
                        ". Set `identity` of resource \"" + options.resource +
                        "\" to a name that is unique to this data, or grant CREATE, INSERT and "
                        "SELECT on that table to \"" +
                        options.user + "\"";
  return CauseOf(error) == Cause::kPermission ? PermissionDenied(message)
                                              : FailedPrecondition(message);
}

}  // namespace

Evidence WithWitness(const Evidence& server) { return server + std::string(kWitnessWritten); }

Evidence WithGtid(const Evidence& server, std::string_view gtid) {
  if (gtid.empty()) return server;
  const std::string own = UuidOf(server) + ":";
  if (gtid.starts_with(own) && gtid.find(':', own.size()) == std::string_view::npos) {
    gtid.remove_prefix(own.size());
  }
  return server + std::string(kGtid).append(gtid);
}

Evidence WithPreparer(const Evidence& server, const Preparer& preparer) {
  return server + kPreparer + std::to_string(preparer.connection_id) + "@" +
         std::to_string(preparer.server_started);
}

VoteEvidence ParseEvidence(const Evidence& whole) {
  Evidence evidence = whole;
  TakeLocalName(&evidence);
  const Holder holder = TakeHolder(&evidence);
  const size_t at = evidence.rfind(kPreparer);
  VoteEvidence parsed{.server = evidence.substr(0, at), .holder = holder};
  parsed.uuid = UuidOf(parsed.server);
  parsed.gtid = TakeEnd(kGtid, &parsed.server);
  if (!parsed.gtid.empty() && !parsed.uuid.empty() && parsed.gtid.find(':') == std::string::npos) {
    parsed.gtid = parsed.uuid + ":" + parsed.gtid;
  }
  parsed.witness = parsed.server.ends_with(kWitnessWritten);
  if (parsed.witness) parsed.server.resize(parsed.server.size() - kWitnessWritten.size());
  if (at == std::string::npos) return parsed;
  const char* end = evidence.data() + evidence.size();
  Preparer preparer;
  auto id = std::from_chars(evidence.data() + at + std::string_view(kPreparer).size(), end,
                            preparer.connection_id);
  if (id.ec != std::errc() || id.ptr == end || *id.ptr != '@') return parsed;
  auto started = std::from_chars(id.ptr + 1, end, preparer.server_started);
  if (started.ec == std::errc() && started.ptr == end) parsed.preparer = preparer;
  return parsed;
}

Result<std::string> IdentityReader::Read(Connection& connection) {
  if (identity_) return *identity_;
  if (connection.facts().flavour == Flavour::kMysql) {
    identity_ = connection.facts().server_uuid;
  } else if (!options_.identity.empty()) {
    identity_ = options_.identity;
  } else {
    auto read = FromTable(connection);
    if (!read.ok()) return read;
    identity_ = *std::move(read);
  }
  return *identity_;
}

Result<Evidence> IdentityReader::ReadEvidence(Connection& connection) {
  auto identity = Read(connection);
  if (!identity.ok()) return identity;
  return (connection.facts().flavour == Flavour::kMysql ? std::string(kUuid) : "id=") + *identity;
}

Result<std::string> IdentityReader::FromTable(Connection& connection) {
  const std::string table = kIdentityTable;
  const std::string select = "SELECT id FROM " + table;
  auto read = connection.Query(select);
  auto* error = std::get_if<SqlError>(&read);
  if (error != nullptr && error->number != kErNoSuchTable) return NoIdentity(options_, *error);
  if (error != nullptr || std::get<std::vector<Row>>(read).empty()) {
    // Several agents may do this concurrently. The primary key admits only one UUID, which all of
    // them then read.
    auto refused = error == nullptr ? std::nullopt : connection.Run(IdentityTableSql(table));
    if (!refused)
      refused =
          connection.Run("INSERT IGNORE INTO " + table + " VALUES (1, '" + RandomUuid() + "')");
    if (refused) return NoIdentity(options_, *refused);
    read = connection.Query(select);
    if (auto* failed = std::get_if<SqlError>(&read)) return NoIdentity(options_, *failed);
  }
  auto& rows = std::get<std::vector<Row>>(read);
  if (rows.size() != 1 || rows[0][0].value_or("").empty()) {
    return FailedPrecondition("the table " + table + " in database \"" + options_.database +
                              "\" has " + std::to_string(rows.size()) +
                              " rows instead of one id; restore its original row");
  }
  return *std::move(rows[0][0]);
}

}  // namespace assent::adapters::mysql
