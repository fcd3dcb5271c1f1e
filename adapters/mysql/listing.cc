#include "adapters/mysql/listing.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include "adapters/common/promotion.h"
#include "adapters/common/trial.h"
#include "adapters/common/xid.h"
#include "adapters/mysql/gtid.h"
#include "adapters/mysql/local_names.h"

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

  int64_t format_id;
  size_t gtrid_bytes;
  size_t bqual_bytes;
  std::string data;
};

// Adds the promoted branches with these names to the listing.
std::optional<SqlError> AddPromoted(Connection& connection, std::set<std::string> listed,
                                    Listing* to) {
  auto names = ReadLocalNames(connection);
  if (auto* error = std::get_if<SqlError>(&names)) return std::move(*error);
  for (const auto& [name, gid] : std::get<LocalNames>(names)) {
    if (listed.erase(name) == 0) continue;
    to->gids.push_back(gid);
    to->local_names.emplace(gid, name);
  }
  if (listed.empty()) return std::nullopt;
  // A branch that has ended since the listing may have no row.
  auto again = connection.Query(kXaRecover);
  if (auto* error = std::get_if<SqlError>(&again)) return std::move(*error);
  const std::string& resource = connection.options().resource;
  for (const Row& row : std::get<std::vector<Row>>(again)) {
    const std::string name = LocalNameOfListed(row, resource);
    if (listed.contains(name)) to->unidentified = LocalXaLiteral(name, resource);
  }
  return std::nullopt;
}

std::variant<Listing, SqlError> ReadListing(Connection& connection,
                                            std::variant<std::vector<Row>, SqlError> answer) {
  if (auto* error = std::get_if<SqlError>(&answer)) return std::move(*error);
  Listing listing;
  std::set<std::string> promoted;
  for (const Row& row : std::get<std::vector<Row>>(answer)) {
    const ListedXid xid(row);
    if (auto gid = GidFromXaRecover(xid.format_id, xid.gtrid_bytes, xid.bqual_bytes, xid.data)) {
      listing.gids.push_back(*std::move(gid));
      continue;
    }
    std::string trial = TrialFromXaRecover(xid.format_id, xid.gtrid_bytes, xid.data);
    if (!trial.empty()) listing.trials.push_back(std::move(trial));
    std::string name = LocalNameOfListed(row, connection.options().resource);
    if (!name.empty()) promoted.insert(std::move(name));
  }
  if (promoted.empty()) return listing;
  if (auto error = AddPromoted(connection, std::move(promoted), &listing)) return *std::move(error);
  return listing;
}

}  // namespace

std::variant<Listing, SqlError> ListPrepared(Connection& connection) {
  return ReadListing(connection, connection.Query(kXaRecover));
}

std::variant<Listing, SqlError> ListAndProve(Connection& connection) {
  std::vector<std::string> questions = {kXaRecover, ExecutedQuestion(connection.facts().flavour)};
  for (std::string& question : PrimaryQuestions(connection.facts())) {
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

std::optional<Gid> GidOfListed(const Row& row, const std::map<std::string, Gid>& local_names) {
  const ListedXid xid(row);
  if (xid.format_id != kLocalXidFormatId) {
    return GidFromXaRecover(xid.format_id, xid.gtrid_bytes, xid.bqual_bytes, xid.data);
  }
  const auto found = local_names.find(xid.data.substr(0, xid.gtrid_bytes));
  return found == local_names.end() ? std::nullopt : std::optional(found->second);
}

std::string LocalNameOfListed(const Row& row, const std::string& resource) {
  const ListedXid xid(row);
  std::string name = xid.data.substr(0, xid.gtrid_bytes);
  const bool promoted =
      xid.format_id == kLocalXidFormatId && IsLocalName(name) && xid.data == name + resource;
  return promoted ? name : "";
}

std::string UnidentifiedText(const std::string& xid) {
  return "the prepared branch " + xid + " has no row in assent_names, so its gid is unknown";
}

Status WhyNotListed(const SqlError& error, const std::string& user) {
  if (error.number == kErXaRecoverPrivilege) {
    return PermissionDenied("XA RECOVER is denied (error " + CodeOf(error) +
                            "): grant XA_RECOVER_ADMIN to \"" + user + "\"");
  }
  return Unavailable("XA RECOVER: " + TextOf(error));
}

Status Proven(const Why& why_not_primary) {
  if (const auto* error = std::get_if<SqlError>(&why_not_primary)) {
    return Unavailable("checking whether this is the primary: " + TextOf(*error));
  }
  const auto& why = std::get<std::optional<std::string>>(why_not_primary);
  return why ? Unavailable(*why) : Ok();
}

}  // namespace assent::adapters::mysql
