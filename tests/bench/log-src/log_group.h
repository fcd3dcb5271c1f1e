// The nodes of one system in the log benchmark, as private processes on loopback.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "tests/bench/log-src/load.h"
#include "tests/support/process/process.h"

namespace assent::bench {

struct LogGroupOptions {
  std::string directory;  // For files and logs; must exist.
  size_t nodes = 3;
  // For Assent nodes: this program, or another with the same `node` command.
  std::string program = "/proc/self/exe";
  uint64_t snapshot_after_bytes = 64 << 20;
};

// Not thread-safe. The destructor stops the processes.
class LogGroup {
 public:
  // UNAVAILABLE, NOT_FOUND: a process could not be started, or no leader was elected in time.
  static Result<std::unique_ptr<LogGroup>> StartOurs(const LogGroupOptions& options);
  // `etcd`: the executable. It runs with its defaults, except for a quota that no run reaches.
  static Result<std::unique_ptr<LogGroup>> StartEtcd(const LogGroupOptions& options,
                                                     const std::string& etcd);

  // One Assent node that stores its log in the etcd cluster at the addresses `etcd`.
  static Result<std::unique_ptr<LogGroup>> StartOnEtcd(const LogGroupOptions& options,
                                                       const std::vector<std::string>& etcd);

  // Finds the leader, and loads it from a client process through gRPC.
  Result<Rates> LoadThroughSocket(const Load& load);
  // Finds the leader, and makes it generate the load in-process. Assent nodes only.
  Result<Rates> LoadInside(const Load& load);

  Result<size_t> Leader() const;
  std::vector<std::string> doors() const;
  test_support::Process& node(size_t i) { return *nodes_[i].process; }
  const std::string& directory(size_t i) const { return nodes_[i].directory; }
  size_t size() const { return nodes_.size(); }

 private:
  struct Node {
    std::string directory;
    std::string door;
    std::string peer;
    std::unique_ptr<test_support::Process> process;
  };

  explicit LogGroup(const LogGroupOptions& options);
  Status Spawn(Node& node, const test_support::Argv& argv);
  Status SpawnOurs(const LogGroupOptions& options, const std::string& etcd);

  std::vector<Node> nodes_;
};

// Resident memory of a process, in bytes; 0 if it is gone.
uint64_t ResidentBytes(pid_t pid);
// The total length of the files in a directory.
uint64_t DirectoryBytes(const std::string& directory);

}  // namespace assent::bench
