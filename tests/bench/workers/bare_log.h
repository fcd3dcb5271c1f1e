// The minimum work of any out-of-process coordinator for a transaction: read a message, force a
// record to disk, and respond. All waiting clients share one forced write. It has no protocol, no
// transaction state and no recovery.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/status.h"
#include "tests/bench/network/bare_wire.h"

namespace assent::bench {

class BareLog {
 public:
  enum class Ask : char {
    kRecord,  // Answered when a record is on the disks of a majority of the nodes.
    kEcho,    // Answered at once.
    kCommit,  // kRecord, with a round trip to another thread before and after it, as to an agent.
  };

  // Listens on loopback. Each node is a thread, and writes a file whose name begins with `file`.
  static Result<std::unique_ptr<BareLog>> Start(const std::string& file, int nodes);
  explicit BareLog(BarePort port) : port_(std::move(port)) {}
  ~BareLog();
  BareLog(const BareLog&) = delete;
  BareLog& operator=(const BareLog&) = delete;

  // A connection for one thread.
  Result<net::Fd> Connect() const { return port_.Connect(); }
  // The same for kEcho alone, to a thread that never waits for the disk.
  Result<net::Fd> ConnectEcho() const { return agent_.log->Connect(); }
  // Blocks until the response arrives.
  static Status Call(const net::Fd& connection, Ask ask);
  static Status Record(const net::Fd& connection) { return Call(connection, Ask::kRecord); }

  // The number of nodes that have forced at least `records`. To followers a batch is one record.
  int Holding(uint64_t records) const;

 private:
  struct Peer {
    std::unique_ptr<BareLog> log;
    net::Fd connection;
    size_t unanswered = 0;
  };
  // The requests read in one iteration.
  struct Batch {
    std::vector<const net::Fd*> waiting;  // Once for each record.
    bool commits = false;
  };

  // Not serving yet. Without a file it only echoes.
  static Result<std::unique_ptr<BareLog>> Open(const std::string& file);
  static Result<Peer> StartPeer(const std::string& file);
  void Launch();
  void Serve();
  // These return false if the connection, the disk or a peer has failed.
  static bool Read(const net::Fd& connection, Batch* batch);
  bool Answer(const Batch& batch);
  bool Force(size_t records);
  bool AwaitMajority();

  const BarePort port_;
  net::Fd file_;
  off_t written_ = 0;
  std::atomic<uint64_t> forced_ = 0;
  std::vector<Peer> followers_;
  Peer agent_;
  std::thread thread_;
};

}  // namespace assent::bench
