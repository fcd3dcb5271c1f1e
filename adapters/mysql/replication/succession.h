// Tracks the MySQL server of a resource, and checks whether a new server at the same address has
// taken over without data loss. A promoted replica and a server with unrelated data both have a
// different server_uuid; their GTIDs distinguish them. (On MariaDB the identity stays the same
// after a failover.)
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "adapters/mysql/connection/connection.h"
#include "base/ids.h"
#include "base/mutex.h"

namespace assent::adapters::mysql {

// Shared by all sessions of a resource. Not persistent: a restarted agent accepts the first server
// that it reaches. Thread-safe.
class Succession {
 public:
  // The number of recent prepares to keep. Replicas receive transactions in order, so a replica
  // that has these also has all earlier ones.
  static constexpr size_t kPreparedMax = 1'000;

  // Records the GTID of a branch that this agent has prepared.
  void Prepared(const std::string& gtid, const Gid& gid) EXCLUDES(mutex_);
  // Records the server's executed GTIDs, which cover the branches that applications have prepared.
  void Executed(const ServerFacts& facts, const std::string& gtids) EXCLUDES(mutex_);

  // Whether this server has had a replica since the agent started, or may have one. A replica that
  // is disconnected now may still be promoted.
  bool MayHaveReplica(Connection& connection) EXCLUDES(mutex_);

  // Returns the reason, with the remedy, why the resource must not use the connected server.
  // Returns nullopt for the current server, and for the first server or a verified successor, which
  // then becomes the current server. Repeats the check if other sessions invalidate it meanwhile.
  std::variant<std::optional<std::string>, SqlError> WhyNot(Connection& connection, int retries = 3)
      EXCLUDES(mutex_);

  // Whether `uuid` is the current server, or no server is known yet.
  bool IsServer(const std::string& uuid) const EXCLUDES(mutex_);
  // The server_uuid of each earlier server of the resource, oldest first.
  std::vector<std::string> Predecessors() const EXCLUDES(mutex_);
  // Whether `uuid` is the current server, and `before` is one of its predecessors.
  bool HasFollowed(const std::string& uuid, const std::string& before) const EXCLUDES(mutex_);

 private:
  struct PreparedGtid {
    std::string gtid;
    Gid gid;
  };

  mutable Mutex mutex_;
  std::string uuid_ GUARDED_BY(mutex_);  // The current server; empty on MariaDB or if unknown.
  // The GTID set that a successor must have; empty if the server assigns no GTIDs.
  std::string executed_ GUARDED_BY(mutex_);
  std::deque<PreparedGtid> prepared_
      GUARDED_BY(mutex_);                    // Also required of a successor. Oldest first.
  uint64_t changes_ GUARDED_BY(mutex_) = 0;  // Of the three members above.
  std::vector<std::string> predecessors_ GUARDED_BY(mutex_);
  std::string replicated_uuid_ GUARDED_BY(mutex_);  // The last server that was seen with a replica.
};

}  // namespace assent::adapters::mysql
