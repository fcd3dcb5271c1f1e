#include "adapters/mysql/finish/listing.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <thread>
#include <utility>

#include "adapters/common/promoted_names.h"
#include "adapters/common/promotion.h"
#include "adapters/common/trial.h"
#include "adapters/common/xid.h"
#include "adapters/mysql/finish/local_names.h"
#include "adapters/mysql/replication/gtid.h"

namespace assent::adapters::mysql {
namespace {

// Lists the branches of all programs on the server.
constexpr char kXaRecover[] = "XA RECOVER";

struct ListedXid {
  explicit ListedXid(const Row& row)
      : format_id(NumberIn(row[0])),
        gtrid_bytes(static_cast<size_t>(NumberIn(row[1]))),
        bqual_bytes(static_cast<size_t>(NumberIn(row[2]))),
        data(row[3].value_or("")) {}

  static int64_t NumberIn(const std::optional<std::string>& text) {
    return std::strtoll(text.value_or("0").c_str(), nullptr, 10);
  }

  // Empty unless it has a local name of this resource.
  std::string LocalName(const std::string& resource) const {
    if (format_id != kLocalXidFormatId) return "";
    std::string name = data.substr(0, gtrid_bytes);
    return IsLocalName(name) && data == name + resource ? name : "";
  }

  int64_t format_id;
  size_t gtrid_bytes;
  size_t bqual_bytes;
  std::string data;
};

// Removes the names that the server no longer lists.
std::optional<SqlError> KeepListed(Connection& connection, std::set<std::string>* names) {
  auto again = connection.Query(kXaRecover);
  if (auto* error = std::get_if<SqlError>(&again)) return std::move(*error);
  std::set<std::string> kept;
  for (const Row& row : std::get<std::vector<Row>>(again)) {
    kept.insert(names->extract(ListedXid(row).LocalName(connection.options().resource)));
  }
  *names = std::move(kept);
  return std::nullopt;
}

// Finds the gid or the marker of each local name. An unreadable table does not fail the
// listing, because all other branches depend on it.
std::optional<SqlError> IdentifyNames(Connection& connection, Listing* to) {
  std::set<std::string> listed = to->names;
  const ConnectOptions& options = connection.options();
  const auto add = [&](const std::string& name, const Gid& gid) {
    options.promoted_names->Add(name, gid);
    to->gids.push_back(gid);
    to->local_names.emplace(gid, name);
  };
  std::erase_if(listed, [&](const std::string& name) {
    const std::optional<Gid> known = options.promoted_names->GidOf(name);
    if (known) add(name, *known);
    return known.has_value();
  });
  if (listed.empty()) return std::nullopt;
  std::string reason = "it has no row in assent_names";
  auto read = ReadLocalNames(connection, listed);
  if (auto* error = std::get_if<SqlError>(&read)) {
    if (connection.lost()) return std::move(*error);
    reason = "assent_names can't be read (" + TextOf(*error) + ")";
  } else {
    for (const auto& [name, gid] : std::get<LocalNames>(read).gids) {
      if (listed.erase(name) > 0) add(name, gid);
    }
    for (const auto& [name, marker] : std::get<LocalNames>(read).markers) {
      if (listed.erase(name) > 0) to->markers.emplace(name, marker);
    }
  }
  if (listed.empty()) return std::nullopt;
  to->unidentified = {std::move(listed), std::move(reason)};
  // A branch that has ended since the listing may have no row.
  return KeepListed(connection, &to->unidentified.names);
}

std::variant<Listing, SqlError> ReadListing(Connection& connection,
                                            std::variant<std::vector<Row>, SqlError> answer) {
  if (auto* error = std::get_if<SqlError>(&answer)) return std::move(*error);
  Listing listing;
  for (const Row& row : std::get<std::vector<Row>>(answer)) {
    const ListedXid xid(row);
    if (auto gid = GidFromXaRecover(xid.format_id, xid.gtrid_bytes, xid.bqual_bytes, xid.data)) {
      listing.gids.push_back(*std::move(gid));
      continue;
    }
    std::string trial = TrialFromXaRecover(xid.format_id, xid.gtrid_bytes, xid.data);
    if (!trial.empty()) listing.trials.push_back(std::move(trial));
    std::string name = xid.LocalName(connection.options().resource);
    if (!name.empty()) listing.names.insert(std::move(name));
  }
  if (listing.names.empty()) return listing;
  if (auto error = IdentifyNames(connection, &listing)) return *std::move(error);
  return listing;
}

}  // namespace

std::string Unidentified::Text(const std::string& resource) const {
  return "the gid of the prepared branch " + LocalXaLiteral(*names.begin(), resource) +
         " is unknown, because " + reason;
}

std::variant<Listing, SqlError> ListPrepared(Connection& connection) {
  return ReadListing(connection, connection.Query(kXaRecover));
}

std::variant<Listing, SqlError> ListAndCheckPrimary(Connection& connection) {
  std::vector<std::string> questions = {kXaRecover, ExecutedGtidsQuery(connection.facts().flavour)};
  for (std::string& question : PrimaryQueries(connection.facts())) {
    questions.push_back(std::move(question));
  }
  auto answers = connection.QueryEach(questions);
  if (answers.empty()) {
    return SqlError{.number = 0, .state = "", .message = "no result from the server for a query"};
  }
  auto read = ReadListing(connection, std::move(answers.front()));
  auto* listing = std::get_if<Listing>(&read);
  if (listing == nullptr) return read;
  answers.erase(answers.begin());
  if (!answers.empty()) {
    if (auto* error = std::get_if<SqlError>(&answers.front())) return std::move(*error);
    listing->executed = std::get<std::vector<Row>>(answers.front()).at(0)[0].value_or("");
    answers.erase(answers.begin());
  }
  listing->why_not_primary = WhyNotPrimaryBy(connection.facts(), answers);
  return read;
}

void DropShortLived(Connection& connection, Unidentified* unidentified) {
  constexpr std::chrono::milliseconds kPauseMax{64};
  for (std::chrono::milliseconds pause{4}; pause <= kPauseMax && !unidentified->empty();
       pause *= 2) {
    std::this_thread::sleep_for(pause);
    if (KeepListed(connection, &unidentified->names)) return;
  }
}

Result<std::set<std::string>> ListOwnXids(Connection& connection) {
  const ConnectOptions& options = connection.options();
  const auto answer = connection.Query(kXaRecover);
  if (const auto* error = std::get_if<SqlError>(&answer)) return WhyNotListed(*error, options.user);
  std::set<std::string> xids;
  for (const Row& row : std::get<std::vector<Row>>(answer)) {
    const ListedXid xid(row);
    const auto gid = GidFromXaRecover(xid.format_id, xid.gtrid_bytes, xid.bqual_bytes, xid.data);
    if (gid ? !IsOurs(*gid, options.cluster, options.resource)
            : xid.LocalName(options.resource).empty()) {
      continue;
    }
    // Neither form has a character that needs escaping.
    xids.insert("'" + xid.data.substr(0, xid.gtrid_bytes) + "','" +
                xid.data.substr(xid.gtrid_bytes) + "'," + std::to_string(xid.format_id));
  }
  return xids;
}

std::optional<Gid> GidOfListed(const Row& row, const ConnectOptions& options) {
  const ListedXid xid(row);
  const std::string name = xid.LocalName(options.resource);
  if (!name.empty()) return options.promoted_names->GidOf(name);
  return GidFromXaRecover(xid.format_id, xid.gtrid_bytes, xid.bqual_bytes, xid.data);
}

Status WhyNotListed(const SqlError& error, const std::string& user) {
  if (error.number == kErXaRecoverPrivilege) {
    return PermissionDenied("XA RECOVER is denied (error " + CodeOf(error) +
                            "): grant XA_RECOVER_ADMIN to \"" + user + "\"");
  }
  return Unavailable("XA RECOVER: " + TextOf(error));
}

Status RequirePrimary(const Why& why_not_primary) {
  if (const auto* error = std::get_if<SqlError>(&why_not_primary)) {
    return Unavailable("checking whether this is the primary: " + TextOf(*error));
  }
  const auto& why = std::get<std::optional<std::string>>(why_not_primary);
  return why ? Unavailable(*why) : Ok();
}

}  // namespace assent::adapters::mysql
