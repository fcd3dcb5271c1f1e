// Finds the prepared branch behind an InnoDB transaction that has no session.
//
// Neither server maps a transaction id to an XID. But XA RECOVER lists the branch for as long as
// the transaction lives, so each listing rules out the branches that it lacks.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "adapters/mysql/connection/connection.h"
#include "base/ids.h"

namespace assent::adapters::mysql {

// One for each connection. Not thread-safe.
class DetachedHolders {
 public:
  // `transactions`: the ids of lock holders that were just seen without a session. All others are
  // forgotten.
  std::optional<SqlError> Update(Connection& connection, const std::set<std::string>& transactions);

  // A branch of the global transaction that owns this InnoDB transaction; nullopt if uncertain.
  std::optional<Gid> BranchOf(const std::string& transaction) const;

 private:
  struct Holder {
    std::set<Row> candidates;  // Rows of XA RECOVER, including those of other programs.
    std::optional<Gid> branch;
  };

  std::map<std::string, Holder> holders_;
};

}  // namespace assent::adapters::mysql
