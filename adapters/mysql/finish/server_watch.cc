#include "adapters/mysql/finish/server_watch.h"

#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "adapters/mysql/finish/listing.h"

namespace assent::adapters::mysql {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::chrono::seconds kListingKept{10};
constexpr size_t kListingsMax = 4;
constexpr milliseconds kPrimaryFresh{20};
// Without an explicit LIMIT, the server's sql_select_limit would truncate the list, and live
// sessions would appear to have ended.
constexpr char kAllConnections[] =
    "SELECT id FROM information_schema.processlist LIMIT 18446744073709551615";

}  // namespace

std::variant<ServerWatch::Seen, SqlError> ServerWatch::Look(Connection& connection, const Gid& gid,
                                                            uint64_t preparer, bool must_list) {
  const Time now = steady_clock::now();
  while (!listings_.empty() && now - listings_.front().at > kListingKept) listings_.pop_front();
  for (Listing& listing : listings_) {
    if (listing.prepared.contains(gid) && !listing.connections.contains(preparer)) {
      listing.helped = true;
      return Seen{.listed = true, .gone_since = listing.at};
    }
  }
  auto prepared = ListPrepared(connection);
  if (auto* error = std::get_if<SqlError>(&prepared)) {
    if (must_list || error->number != kErXaRecoverPrivilege) return std::move(*error);
    prepared = mysql::Listing();
  }
  auto connections = connection.Query(kAllConnections);
  if (auto* error = std::get_if<SqlError>(&connections)) return std::move(*error);
  Listing listing{.at = steady_clock::now(), .prepared = {}, .connections = {}};
  for (Gid& one : std::get<mysql::Listing>(prepared).gids) listing.prepared.insert(std::move(one));
  for (const Row& row : std::get<std::vector<Row>>(connections)) {
    listing.connections.insert(std::strtoull(row[0].value_or("0").c_str(), nullptr, 10));
  }
  // A truncated list would make sessions appear to have ended.
  if (!listing.connections.contains(connection.facts().connection_id)) {
    return SqlError{.number = kErQueryInterrupted,
                    .state = "70100",
                    .message = "the server's process list is incomplete: it lacks this connection"};
  }
  Seen seen{.listed = listing.prepared.contains(gid),
            .gone_since = {},
            .unidentified = std::get<mysql::Listing>(prepared).unidentified};
  if (!listing.connections.contains(preparer)) {
    seen.gone_since = listing.at;
    listing.helped = seen.listed;
  }
  std::erase_if(listings_, [](const Listing& earlier) { return !earlier.helped; });
  if (listings_.size() == kListingsMax) listings_.pop_front();
  listings_.push_back(std::move(listing));
  return seen;
}

Why ServerWatch::WhyNotPrimaryNow(Connection& connection) {
  const Time now = steady_clock::now();
  if (primary_at_ && now - *primary_at_ < kPrimaryFresh) return std::nullopt;
  primary_at_.reset();
  Why why = WhyNotPrimary(connection);
  if (IsPrimary(why) && connection.facts().flavour == Flavour::kMariadb) primary_at_ = now;
  return why;
}

}  // namespace assent::adapters::mysql
