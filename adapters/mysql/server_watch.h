// What one connection has just seen of its server, so that the branches that are ended one after
// another share it and each costs little more than its XA COMMIT.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <unordered_set>
#include <variant>

#include "adapters/mysql/connection.h"
#include "adapters/mysql/primary.h"
#include "base/ids.h"

namespace assent::adapters::mysql {

// For one connection, since another may lead to another server. Not thread-safe.
class ServerWatch {
 public:
  using Time = std::chrono::steady_clock::time_point;

  struct Seen {
    bool listed = false;  // The branch, as prepared.
    // When the session that prepared it was seen to be gone; nothing: it is in the process list.
    std::optional<Time> gone_since;
    std::string unidentified{};  // As in mysql::Listing.
  };
  // Of a branch that was prepared by connection `preparer`. A user without the privilege PROCESS
  // sees its own connections, which are those of the agent. Without the privilege to list (MySQL)
  // `listed` stays false, unless it `must_list`: then that is the error.
  std::variant<Seen, SqlError> Look(Connection& connection, const Gid& gid, uint64_t preparer,
                                    bool must_list);

  // As WhyNotPrimary. MariaDB's word that it is the primary counts for a moment more, since each
  // verb is told there to do nothing on a read-only server (OnlyWhereWritable).
  Why WhyNotPrimaryNow(Connection& connection);

 private:
  // The process list was read after the listing: who is in the first and whose session is missing
  // in the second has lost that session for good.
  struct Listing {
    Time at;  // When both were there.
    std::unordered_set<Gid> prepared;
    std::unordered_set<uint64_t> connections;
    bool helped = false;  // It told that some session is gone.
  };

  std::deque<Listing> listings_;  // Oldest first: the last, and some that helped.
  std::optional<Time> primary_at_;
};

}  // namespace assent::adapters::mysql
