// Which MySQL a resource works on, and whether another one that answers at its address has taken
// over with all that was there. A promoted replica has another server_uuid, and so has a server
// with other data: GTIDs tell them apart. (MariaDB's configured identity moves with the data.)
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "adapters/mysql/connection.h"
#include "base/ids.h"
#include "base/mutex.h"

namespace assent::adapters::mysql {

// For all sessions of a resource. In memory: an agent that starts takes the server that it finds.
// Thread-safe.
class Succession {
 public:
  // Replicas receive in order: one that has these has what was prepared before them.
  static constexpr size_t kPreparedMax = 1'000;

  // A branch of ours was prepared.
  void Prepared(const std::string& gtid, const Gid& gid) EXCLUDES(mutex_);
  // What the server had executed when it listed branches that others have prepared.
  void Executed(const ServerFacts& facts, const std::string& gtids) EXCLUDES(mutex_);

  // Whether this server has had a replica since the agent started, or may have one. A replica that
  // is disconnected now may still be promoted.
  bool MayHaveReplica(Connection& connection) EXCLUDES(mutex_);

  // Why the resource must not go on here, and what to do; nothing: this is its server, or has just
  // proved to be the successor.
  std::variant<std::optional<std::string>, SqlError> WhyNot(Connection& connection)
      EXCLUDES(mutex_);

  // The resource works on `uuid`, or nobody has said where yet.
  bool IsServer(const std::string& uuid) const EXCLUDES(mutex_);
  // The server_uuid of those that had the resource before, oldest first.
  std::vector<std::string> Predecessors() const EXCLUDES(mutex_);
  // It works on `uuid`, which has taken over from `before`.
  bool HasFollowed(const std::string& uuid, const std::string& before) const EXCLUDES(mutex_);

 private:
  struct Noted {
    std::string gtid;
    Gid gid;
  };

  mutable Mutex mutex_;
  std::string uuid_ GUARDED_BY(mutex_);  // Empty: of MariaDB, or not known yet.
  // A set of GTIDs that a successor must have; empty: the server gives out none.
  std::string executed_ GUARDED_BY(mutex_);
  std::deque<Noted> prepared_ GUARDED_BY(mutex_);  // Since then, oldest first.
  std::vector<std::string> predecessors_ GUARDED_BY(mutex_);
  std::string replicated_uuid_ GUARDED_BY(mutex_);  // The last server that was seen with a replica.
};

}  // namespace assent::adapters::mysql
