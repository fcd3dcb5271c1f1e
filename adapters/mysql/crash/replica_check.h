// MariaDB logs XA PREPARE before InnoDB executes it. After a crash between the two, the primary has
// rolled the branch back, and its replicas keep it prepared, with its locks. The primary can't
// repair that: a rollback in its log would queue behind the changes that wait for those locks.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "adapters/mysql/connection/connection.h"
#include "adapters/mysql/crash/applier_watch.h"

namespace assent::adapters::mysql {

// Finds such branches on one replica, and reports an error that has stopped it, such as a repeated
// XA COMMIT (logged_endings.h). It needs no privilege. Not thread-safe.
class ReplicaCheck {
 public:
  ReplicaCheck(const ConnectOptions& primary, const ReplicaAddress& replica);

  // Samples the replica. A finding takes several calls.
  std::optional<Finding> Run();

 private:
  struct Server {
    ConnectOptions options;
    std::unique_ptr<Connection> connection{};
    std::chrono::steady_clock::time_point reconnect_at{};

    Status Connect();
  };
  struct Suspect {
    // A position of the primary that follows the branch's end, if that was logged at all. Unset
    // while the primary may have the branch.
    std::optional<std::string> ended_by;
    bool reported = false;
  };

  Status Sample();
  Status ConnectToPrimary();
  bool IsPrimary(const ServerFacts& server);
  Status AskPrimary();
  bool IsBlocked(const std::string& applied, std::map<std::string, uint64_t> status);

  const std::string address_;
  Server primary_;
  Server replica_;
  std::set<std::string> listed_;             // The XIDs of the last sample.
  std::map<std::string, Suspect> suspects_;  // Those that the sample before it had too.
  ApplierWatch applier_;
  bool stopped_ = false;  // The last sample found it stopped by an error.
  std::string instance_;  // Of the server that was last sampled.
  std::string blocked_at_;
  int blocked_samples_ = 0;
  uint64_t earlier_waits_ms_ = 0;  // Innodb_row_lock_time when replication last ran freely.
};

}  // namespace assent::adapters::mysql
