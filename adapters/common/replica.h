// A read replica of a resource's database: its read-only sessions and its replication progress. The
// agent decides how much lag is acceptable.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "adapters/resource_manager.h"

namespace assent::adapters {

// A server's position in the primary's log. Opaque outside the adapter that created it, and never
// sent to a server.
struct LogPosition {
  std::string position;  // In the server's own format, suitable for display.
  std::string history;   // Distinguishes this log from the logs of other databases.
};

// Why a replica can't be compared with its primary, for display.
struct ReplicaProblem {
  bool needs_operator = false;  // Otherwise a server is unavailable, and may recover.
  std::string found;
  std::string remedy;  // Constant for as long as the cause is the same.
};

// For a replica or a primary that could not be connected to or queried.
ReplicaProblem ProblemOfReplica(const WorkError& error);
ReplicaProblem ProblemOfPrimary(const WorkError& error);

// The timeout for connecting to a replica, and for each position query.
inline constexpr std::chrono::milliseconds kReplicaTimeout{2'000};
// How long a session that monitors a server is kept. An address can move while its server runs.
inline constexpr std::chrono::seconds kMonitorSessionMax{10};

class Replica {
 public:
  virtual ~Replica() = default;

  // For branches with StartOptions::read_only that are not serializable. They never vote yes.
  // Thread-safe.
  virtual std::variant<std::unique_ptr<WorkSession>, WorkError> OpenReadSession() = 0;
  // Like ResourceManager::TakeSnapshot without of_primary. Thread-safe.
  virtual std::variant<std::unique_ptr<Snapshot>, WorkError> TakeSnapshot(
      std::chrono::milliseconds limit) = 0;

  // The remaining methods are for one thread. They keep a session on each of the two servers, and
  // replace a lost one at the next call.

  // The position up to which the primary's commits are visible on the replica.
  virtual std::variant<LogPosition, ReplicaProblem> Replayed() = 0;
  // A position that follows all of the primary's commits so far.
  virtual std::variant<LogPosition, ReplicaProblem> Written() = 0;
  // Why the server is not a replica of this primary, if it is not. `written` must have been read
  // after `replayed`, so that a true replica can't be ahead. A mismatch closes both sessions: after
  // a failover the addresses may lead to other servers.
  virtual std::optional<ReplicaProblem> WhyNotReplica(const LogPosition& replayed,
                                                      const LogPosition& written) = 0;
  // Closes both sessions.
  virtual void Disconnect() = 0;
  // Whether a server at `replayed` has everything up to `written`. Queries no server.
  virtual bool Includes(const std::string& replayed, const std::string& written) const = 0;
};

// The adapters' factories; neither connects. The options differ in host and port.
std::unique_ptr<Replica> MakePostgresReplica(ConnectOptions primary, ConnectOptions replica);
std::unique_ptr<Replica> MakeMysqlReplica(ConnectOptions primary, ConnectOptions replica);

}  // namespace assent::adapters
