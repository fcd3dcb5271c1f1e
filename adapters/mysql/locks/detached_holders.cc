#include "adapters/mysql/locks/detached_holders.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "adapters/mysql/finish/listing.h"

namespace assent::adapters::mysql {
namespace {

// One of the branches, if all belong to the same global transaction.
std::optional<Gid> OfOneTransaction(const std::set<Row>& branches, const ConnectOptions& options) {
  std::optional<Gid> found;
  for (const Row& row : branches) {
    const std::optional<Gid> gid = GidOfListed(row, options);
    if (!gid || (found && found->gtrid != gid->gtrid)) return std::nullopt;
    found = gid;
  }
  return found;
}

}  // namespace

std::optional<SqlError> DetachedHolders::Update(Connection& connection,
                                                const std::set<std::string>& transactions) {
  std::erase_if(holders_, [&](const auto& one) { return !transactions.contains(one.first); });
  if (transactions.empty()) return std::nullopt;
  const auto answer = connection.Query("XA RECOVER");
  if (const auto* error = std::get_if<SqlError>(&answer)) return *error;
  const auto& rows = std::get<std::vector<Row>>(answer);
  const std::set<Row> listed(rows.begin(), rows.end());
  // ListPrepared caches the gids of promoted branches, which GidOfListed needs.
  const auto is_unknown = [&](const Row& row) { return !GidOfListed(row, connection.options()); };
  if (std::ranges::any_of(rows, is_unknown)) (void)ListPrepared(connection);
  std::set<Row> unclaimed = listed;
  for (const auto& [id, holder] : holders_) {
    if (holder.branch && holder.candidates.size() == 1) unclaimed.erase(*holder.candidates.begin());
  }

  for (const std::string& id : transactions) {
    const auto [entry, is_new] = holders_.try_emplace(id);
    Holder& holder = entry->second;
    if (is_new) {
      holder.candidates = unclaimed;
      continue;
    }
    // The holder has outlived the previous listing, so that listing had its branch.
    if (!holder.branch) {
      holder.branch = OfOneTransaction(holder.candidates, connection.options());
    }
    const std::set<Row>& possible = holder.branch ? listed : unclaimed;
    std::erase_if(holder.candidates, [&](const Row& row) { return !possible.contains(row); });
    if (holder.candidates.empty()) holder.branch.reset();
  }
  return std::nullopt;
}

std::optional<Gid> DetachedHolders::BranchOf(const std::string& transaction) const {
  const auto holder = holders_.find(transaction);
  return holder == holders_.end() ? std::nullopt : holder->second.branch;
}

}  // namespace assent::adapters::mysql
