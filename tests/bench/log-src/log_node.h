// An Assent node process in the log benchmark: a log, its owner, and a gRPC server for
// etcd/rpc.proto (one Put is one entry) and log_bench.proto.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace assent::bench {

struct LogNodeOptions {
  uint64_t id = 1;
  std::string directory;  // Created at the first start.
  std::string door;       // HOST:PORT
  // The peer addresses of members 1, 2, ..., including this one. A single node needs no port.
  std::vector<std::string> peers;
  // If set, the log is stored in this etcd cluster, instead of in the directory and on peers.
  std::vector<std::string> etcd;
  uint64_t segment_bytes = 16 << 20;
  uint64_t snapshot_after_bytes = 64 << 20;
  uint64_t snapshot_bytes = 1 << 20;
};

// Runs until SIGTERM, and returns the exit status.
int RunLogNode(const LogNodeOptions& options);

}  // namespace assent::bench
