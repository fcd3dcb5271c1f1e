// Caches a connection's recent observations of its server, so that consecutively finished branches
// share them and each costs little more than its XA COMMIT.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <unordered_set>
#include <variant>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/finish/listing.h"
#include "adapters/mysql/replication/primary.h"
#include "base/ids.h"

namespace assent::adapters::mysql {

// For one connection, since another may lead to another server. Not thread-safe.
class ServerWatch {
 public:
  using Time = std::chrono::steady_clock::time_point;

  struct Seen {
    bool listed = false;  // The branch is listed as prepared.
    // When the preparing session was seen to have ended; unset if it is in the process list.
    std::optional<Time> gone_since;
    Unidentified unidentified{};
  };
  // Checks a branch that connection `preparer` has prepared. A user without the PROCESS privilege
  // sees only its own connections, which are the agent's. Without the privilege to list branches
  // (MySQL), `listed` stays false; with `must_list`, that is an error.
  std::variant<Seen, SqlError> Look(Connection& connection, const Gid& gid, uint64_t preparer,
                                    bool must_list);

  // Like WhyNotPrimary. On MariaDB a positive result is cached briefly, because each statement
  // there also checks that the server is writable (OnlyWhereWritable).
  Why WhyNotPrimaryNow(Connection& connection);

 private:
  // The process list is read after the listing. A listed branch whose session is missing from the
  // process list has therefore lost that session permanently.
  struct Listing {
    Time at;  // When both had been read.
    std::unordered_set<Gid> prepared;
    std::unordered_set<uint64_t> connections;
    bool helped = false;  // It showed that some session had ended.
  };

  std::deque<Listing> listings_;  // Oldest first: the latest, and some with `helped`.
  std::optional<Time> primary_at_;
};

}  // namespace assent::adapters::mysql
