#include "adapters/postgres/finish/look_up.h"

#include <utility>

#include "adapters/common/app_held.h"
#include "adapters/common/xid.h"
#include "adapters/postgres/sql/evidence.h"
#include "adapters/postgres/sql/owner.h"

namespace assent::adapters::postgres {
std::string PrepareLookUp(bool reads_wal) {
  // Returns at least one row, even if nothing is listed.
  return "PREPARE assent_look_up(text[]) AS SELECT " + FactsColumns(reads_wal) +
         ", current_database(), (SELECT pg_snapshot_xmax(pg_current_snapshot()))::text,"
         " p.gid, p.transaction::text, p.database, p.database = current_database(), " +
         MayBecome("p.owner") + ", " + GrantNeeded("p.owner") +
         " FROM (SELECT) one LEFT JOIN pg_prepared_xacts p"
         " ON starts_with(p.gid, 'assent:') AND split_part(p.gid, ':', 2) = ANY($1)";
}

std::string RunLookUp(const std::vector<AppHeldBranch>& branches) {
  std::string gtrids;  // No character of a gtrid needs quoting in an array.
  for (const AppHeldBranch& branch : branches) {
    gtrids += (gtrids.empty() ? "" : ",") + ToString(branch.gid.gtrid);
  }
  return "EXECUTE assent_look_up('{" + gtrids + "}')";
}

LookupListing ReadLookupListing(const PgResult& result) {
  constexpr int kNextXid = kFactsColumns + 1;
  constexpr int kListed = kNextXid + 1;
  LookupListing look{.server = FactsOf(result),
                     .database = std::string(result.Text(0, kFactsColumns))};
  for (int row = 0; row < result.rows(); ++row) {
    if (result.IsNull(row, kListed)) continue;
    auto gid = ParseGid(result.Text(row, kListed));
    if (!gid.ok()) continue;
    const auto xid = static_cast<uint32_t>(result.Number(row, kListed + 1));
    look.listed[gid->gtrid].push_back({.gid = *gid,
                                       .xid = WidenXid(xid, result.Number(row, kNextXid)),
                                       .database = std::string(result.Text(row, kListed + 2)),
                                       .in_this_database = result.IsTrue(row, kListed + 3),
                                       .may_end = result.IsTrue(row, kListed + 4),
                                       .grant = std::string(result.Text(row, kListed + 5))});
  }
  return look;
}

PrepareAnswer VoteOf(const AppHeldBranch& branch, const LookupListing& look,
                     const std::string& cluster, const std::string& resource) {
  const std::string name = ToString(branch.gid);
  if (!IsOurs(branch.gid, cluster, resource)) {
    return VoteNo(Cause::kMisuse,
                  name + " is not a branch of cluster " + cluster + ", resource " + resource);
  }
  std::vector<Gid> others;
  auto of_transaction = look.listed.find(branch.gid.gtrid);
  if (of_transaction == look.listed.end()) return NotPrepared(branch.gid, others);
  for (const ListedBranch& listed : of_transaction->second) {
    if (listed.gid != branch.gid) {
      if (IsOurs(listed.gid, cluster, resource)) others.push_back(listed.gid);
      continue;
    }
    if (!listed.in_this_database) {
      return VoteNo(Cause::kWrongDatabase, name + " is prepared in database \"" + listed.database +
                                               "\", but " + resource + " is database \"" +
                                               look.database +
                                               "\" of that server: connect the application to it");
    }
    if (!listed.may_end) {
      return VoteNo(
          Cause::kPermission,
          name + " could not be ended by the agent: " +
              (listed.grant.empty() ? "the role that prepared it was dropped" : listed.grant));
    }
    return {.vote = Vote::kYes,
            .evidence = ToString(XidEvidence{.xid = listed.xid,
                                             .identity = look.server.identity,
                                             .timeline = look.server.timeline,
                                             .replicated = look.server.synchronous,
                                             .holder = HolderOf(branch)})};
  }
  return NotPrepared(branch.gid, others);
}

}  // namespace assent::adapters::postgres
